/**
 * Metric families for this broker's group and transaction coordinators, including their partition load times.
 */
import type { LoadStats, CountedSources, TransactionStats } from './metric-sources.ts';
import { gauge, type Family } from '../../runtime/metrics/family.ts';

const groups = 'kafka_server_group_coordinator_metrics_';
/** Kafka's group states, listed so that each has a series even when its count is 0. */
const consumerGroupStates = ['Empty', 'Assigning', 'Reconciling', 'Stable', 'Dead'];
const streamsGroupStates = ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable', 'Dead'];
const classicGroupStates = ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead'];

const markers = 'kafka_coordinator_transaction_transactionmarkerchannelmanager_';

const transactionGauges: readonly (readonly [string, (stats: TransactionStats) => number, string])[] = [
  [
    `${markers}unknowndestinationqueuesize`,
    (stats) => stats.markersWithoutLeader,
    'Transaction markers waiting for their partition to have a leader',
  ],
  [
    `${markers}logappendretryqueuesize`,
    (stats) => stats.appendRetries,
    'Transactions whose outcome is decided but not yet written to the log',
  ],
];

export function coordinatorFamilies(sources: CountedSources): Family[] {
  return [
    ...transactionGauges.map(([name, read, help]) => gauge(name, help, () => read(sources.transactions()))),
    ...loadFamilies('transaction', () => sources.transactions().loading),
    ...loadFamilies('group', () => sources.groups().loading),
    ...groupFamilies(sources),
    {
      name: 'jackdaw_transaction_ids',
      help: 'Transactional ids that this broker coordinates',
      type: 'gauge',
      samples: () => [...sources.transactions().idsByState].map(([state, value]) => ({ labels: { state }, value })),
    },
    {
      name: 'jackdaw_transactions_ended_total',
      help: 'Completed transactions, by outcome',
      type: 'counter',
      samples: () => {
        const { committed, aborted } = sources.transactions();
        return Object.entries({ committed, aborted }).map(([outcome, value]) => ({ labels: { outcome }, value }));
      },
    },
    {
      name: 'jackdaw_transactions_timedout_total',
      help: 'Transactions that were aborted because they were open for too long',
      type: 'counter',
      samples: () => [{ labels: {}, value: sources.transactions().timedOut }],
    },
  ];
}

function groupFamilies(sources: CountedSources): Family[] {
  const sum = (counts: ReadonlyMap<string, number>): number => [...counts.values()].reduce((all, count) => all + count, 0);
  return [
    {
      name: `${groups}group_count`,
      help: 'Groups that this broker coordinates, by protocol',
      type: 'gauge',
      samples: () => {
        const { byState, consumerByState, streamsByState } = sources.groups();
        const [consumer, streams] = [sum(consumerByState), sum(streamsByState)];
        return Object.entries({ classic: sum(byState) - consumer - streams, consumer, streams }).map(([protocol, value]) => {
          return { labels: { protocol }, value };
        });
      },
    },
    {
      name: `${groups}consumer_group_count`,
      help: 'Consumer-protocol groups that this broker coordinates, by state',
      type: 'gauge',
      samples: () =>
        consumerGroupStates.map((state) => ({
          labels: { state },
          value: sources.groups().consumerByState.get(state) ?? 0,
        })),
    },
    {
      name: `${groups}classic_group_count`,
      help: 'Classic-protocol groups that this broker coordinates, by state',
      type: 'gauge',
      samples: () => {
        const { byState, consumerByState, streamsByState } = sources.groups();
        return classicGroupStates.map((state) => ({
          labels: { state },
          value: (byState.get(state) ?? 0) - (consumerByState.get(state) ?? 0) - (streamsByState.get(state) ?? 0),
        }));
      },
    },
    {
      name: `${groups}consumer_group_rebalance_count`,
      help: 'Rebalances of consumer-protocol groups',
      type: 'counter',
      samples: () => [{ labels: {}, value: sources.groups().rebalances.count }],
    },
    gauge(
      `${groups}consumer_group_rebalance_rate`,
      'Rebalances of consumer-protocol groups per second',
      () => sources.groups().rebalances.perSecond,
    ),
    {
      name: `${groups}streams_group_count`,
      help: 'Streams groups that this broker coordinates, by state',
      type: 'gauge',
      samples: () => {
        const { streamsByState } = sources.groups();
        return streamsGroupStates.map((state) => ({ labels: { state }, value: streamsByState.get(state) ?? 0 }));
      },
    },
    {
      name: `${groups}streams_group_rebalance_count`,
      help: 'Rebalances of streams groups',
      type: 'counter',
      samples: () => [{ labels: {}, value: sources.groups().streamsRebalances.count }],
    },
    gauge(
      `${groups}streams_group_rebalance_rate`,
      'Rebalances of streams groups per second',
      () => sources.groups().streamsRebalances.perSecond,
    ),
  ];
}

function loadFamilies(kind: 'transaction' | 'group', read: () => LoadStats | null): Family[] {
  const stem = `kafka_server_${kind}_coordinator_metrics_partition_load_time`;
  const what = `to load a ${kind} coordinator partition in the last minute, in milliseconds`;
  const family = (suffix: string, help: string, valueOf: (stats: LoadStats) => number): Family => ({
    name: `${stem}_${suffix}`,
    help,
    type: 'gauge',
    samples: () => {
      const stats = read();
      return stats === null ? [] : [{ labels: {}, value: valueOf(stats) }];
    },
  });
  return [
    family('max', `Longest time ${what}`, ({ longestMs }) => longestMs),
    family('avg', `Mean time ${what}`, ({ meanMs }) => meanMs),
  ];
}
