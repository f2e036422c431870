/** The mock server's clients, in every telemetry state and with hostile text in each field that a client controls. */
import type { ClientDetails, ClientRow, TopicUsagePage, TopicUserRow } from '@jackdaw/console';
import { hostile } from './hostile.ts';

const states = ['reporting', 'none', 'not-offered', 'not-subscribed', 'excluded', 'waiting', 'over-limit', 'rejected'] as const;
const unknown = { latencyAvgMs: null, latencyMaxMs: null, retries: null, errors: null };
const known = { latencyAvgMs: 4.2, latencyMaxMs: 31, retries: 1_204, errors: 0 };

export const clientCoverage = {
  hasSubscriptions: false,
  isOwnOnly: true,
  unreachableBrokers: [2],
  omittedConnections: 12,
};

export const clientRows = states.map((telemetry, index): ClientRow => ({
  clientId: hostile(index),
  user: `User:${hostile(index + 1)}`,
  address: `10.0.0.${index}`,
  software: telemetry === 'none' ? null : 'confluent-kafka-python',
  version: telemetry === 'none' ? null : '2.16.2-rdkafka-2.16.2',
  brokers: [1, 3],
  connections: 3,
  requests: 52_000,
  telemetry,
  ...(telemetry === 'reporting' ? known : unknown),
}));

const instance = {
  instanceId: 'rareRareRareRareRareRA',
  telemetry: 'rejected',
  pushError: 'TELEMETRY_TOO_LARGE',
  brokerId: 1,
  pushIntervalMs: 30_000,
  pushAgeMs: 12_000,
  ...known,
  attributes: { group_id: hostile(0) },
  series: [
    { name: 'org.apache.kafka.consumer.share.fetch.manager.acknowledgements.error.total', labels: {}, kind: 'delta', value: 3 },
    { name: hostile(1), labels: { [hostile(2)]: hostile(0) }, kind: 'gauge', value: null },
  ],
  omittedSeries: 7,
} as const;

export const clientDetails: ClientDetails = {
  ...clientCoverage,
  clients: clientRows.slice(0, 1).map((row) => ({ ...row, instances: [instance] })),
};

const unnamed = { name: null, user: null, clientId: null, address: null, software: null, version: null, bytesPerSecond: null };

const topicUsers: readonly TopicUserRow[] = [
  ...clientRows.map(({ clientId, user, address, software, version }, index): TopicUserRow => ({
    role: index % 2 === 0 ? 'producer' : 'reader',
    kind: 'client',
    name: null,
    user,
    clientId,
    address,
    software,
    version,
    bytesPerSecond: 1_500 * index,
    idleMs: 40_000 * index,
  })),
  { ...unnamed, role: 'reader', kind: 'group', name: hostile(0), idleMs: 0 },
  { ...unnamed, role: 'reader', kind: 'hidden', idleMs: 7_200_000 },
];

export const topicUsage: TopicUsagePage = {
  total: topicUsers.length,
  items: topicUsers,
  dependents: [{ kind: 'group', name: hostile(0), text: `group "${hostile(0)}" (unread records)` }],
  observedMs: 0,
  unusedMs: 0,
  unreachableBrokers: [2],
};
