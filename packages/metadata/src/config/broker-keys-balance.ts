/**
 * Jackdaw-specific broker configs for the balancer: when it reassigns partitions, how many at a time, and which brokers are
 * being filled or drained. All of them are dynamic.
 */

import type { ConfigValue } from './config-key.ts';
import { readKeyTable, type CustomRule } from './key-table.ts';

export const balanceModes = { off: 'off', brokers: 'brokers', continuous: 'continuous' } as const;

const table = `
jackdaw.balance.drain list '' @ids cluster medium
  Brokers to drain: their replicas are moved to other brokers, and they get no new ones. Applies in every balance mode.
jackdaw.balance.fill list '' @ids cluster low
  Brokers that are receiving their share of replicas and leaders. The controller adds each new broker to the list and removes it
  once it is balanced.
jackdaw.balance.max.bytes long 4294967296 >=1 cluster medium
  Maximum total size of the replicas that the balancer moves at once. A larger replica is moved on its own.
jackdaw.balance.max.partitions int 50 >=1 cluster medium
  Maximum number of partitions that the balancer moves at once.
jackdaw.balance.mode string brokers {off,brokers,continuous} cluster high
  When partitions are reassigned automatically. brokers: when the set of brokers changes, to fill new brokers and to add
  replicas to internal topics and to topics whose replication factor was left unset. continuous: also when the imbalance between
  brokers exceeds 20%. off: never.
jackdaw.balance.paused boolean false - cluster medium
  If true, the balancer starts no new reassignments. Those in progress continue.
jackdaw.balance.priority string producers {producers,reassignments} cluster medium
  producers: reassignments slow down while they raise produce latency. reassignments: they run as fast as the replication
  throttles allow, as in Kafka. Applies to manual reassignments too.
`;

const rules: ReadonlyMap<string, CustomRule> = new Map([
  [
    'ids',
    { text: 'be a list of broker IDs', check: (value: ConfigValue) => (areIds(value) ? null : 'must be a list of broker IDs') },
  ],
]);

export const balanceBrokerKeys = readKeyTable(table, { status: 'honoured', rules });

function areIds(value: ConfigValue): boolean {
  return Array.isArray(value) && value.every((item) => /^\d{1,10}$/.test(String(item)));
}
