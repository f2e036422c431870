/** The metrics of this broker's group and transaction coordinators, including their partition load times. */
import { transactionStatuses } from '@jackdaw/coordinator';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import type { LoadTimes } from '../../core/coordinators/load-times.ts';
import { counter, gauge, type Family, type Sample } from '../../runtime/metrics/family.ts';
import type { Coordinators } from '../coordinators.ts';

const groupMetrics = 'kafka_server_group_coordinator_metrics_';
const numGroups = 'kafka_coordinator_group_groupmetadatamanager_numgroups';
const markerChannel = 'kafka_coordinator_transaction_transactionmarkerchannelmanager_';

/** Kafka's group states, listed so that each has a series even when its count is 0. */
const consumerGroupStates = ['Empty', 'Assigning', 'Reconciling', 'Stable', 'Dead'];
const streamsGroupStates = ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable', 'Dead'];
const classicGroupStates = ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead'];

export function groupFamilies({ groups, clock }: BrokerServices, { loadTimes, staleCommits }: Coordinators): Family[] {
  const nowMs = clock.monotonicMs();
  const shards = Array.from(groups.shards(), (shard) => shard.counts());
  const all = countOf(shards.map((counts) => counts.groupsByState));
  const consumer = countOf(shards.map((counts) => counts.consumerGroupsByState));
  const streams = countOf(shards.map((counts) => counts.streamsGroupsByState));
  const classic: Count = (state) => all(state) - consumer(state) - streams(state);
  const consumerRebalances = groups.rebalances.stats(nowMs);
  const streamsRebalances = groups.streamsRebalances.stats(nowMs);
  return [
    gauge(numGroups, 'Groups that this broker coordinates', () => all()),
    ...classicGroupStates.map((state) =>
      gauge(`${numGroups}${state.toLowerCase()}`, `Groups in the state ${state}`, () => all(state)),
    ),
    gauge(`${groupMetrics}group_count`, 'Groups that this broker coordinates, by protocol', () =>
      Object.entries({ classic, consumer, streams }).map(([protocol, count]) => ({ labels: { protocol }, value: count() })),
    ),
    gauge(`${groupMetrics}consumer_group_count`, 'Consumer-protocol groups that this broker coordinates, by state', () =>
      perState(consumerGroupStates, consumer),
    ),
    gauge(`${groupMetrics}classic_group_count`, 'Classic-protocol groups that this broker coordinates, by state', () =>
      perState(classicGroupStates, classic),
    ),
    gauge(`${groupMetrics}streams_group_count`, 'Streams groups that this broker coordinates, by state', () =>
      perState(streamsGroupStates, streams),
    ),
    counter(
      `${groupMetrics}consumer_group_rebalance_count`,
      'Rebalances of consumer-protocol groups',
      () => consumerRebalances.count,
    ),
    gauge(
      `${groupMetrics}consumer_group_rebalance_rate`,
      'Rebalances of consumer-protocol groups per second',
      () => consumerRebalances.perSecond,
    ),
    counter(`${groupMetrics}streams_group_rebalance_count`, 'Rebalances of streams groups', () => streamsRebalances.count),
    gauge(
      `${groupMetrics}streams_group_rebalance_rate`,
      'Rebalances of streams groups per second',
      () => streamsRebalances.perSecond,
    ),
    counter('jackdaw_group_stale_commits_total', 'Offsets that were not stored because of a live reset, by outcome', () =>
      Object.entries(staleCommits).map(([outcome, value]) => ({ labels: { outcome }, value })),
    ),
    ...loadFamilies('group', loadTimes.groups, nowMs),
  ];
}

export function transactionFamilies({ transactions, clock }: BrokerServices, coordinators: Coordinators): Family[] {
  const shards = Array.from(transactions.shards(), (shard) => shard.counts());
  const { committed, aborted, timedOut } = coordinators.endedTransactions;
  return [
    gauge(
      `${markerChannel}unknowndestinationqueuesize`,
      'Transaction markers waiting for their partition to have a leader',
      () => coordinators.markers.withoutLeader,
    ),
    gauge(`${markerChannel}logappendretryqueuesize`, 'Transactions whose outcome is decided but not yet written to the log', () =>
      shards.reduce((sum, { appendRetries }) => sum + appendRetries, 0),
    ),
    gauge('jackdaw_transaction_ids', 'Transactional ids that this broker coordinates', () =>
      perState(transactionStatuses, countOf(shards.map(({ idsByStatus }) => idsByStatus))),
    ),
    counter('jackdaw_transactions_ended_total', 'Completed transactions, by outcome', () =>
      Object.entries({ committed, aborted }).map(([outcome, value]) => ({ labels: { outcome }, value })),
    ),
    counter(
      'jackdaw_transactions_timedout_total',
      'Transactions that were aborted because they were open for too long',
      () => timedOut,
    ),
    ...loadFamilies('transaction', coordinators.loadTimes.transactions, clock.monotonicMs()),
  ];
}

function loadFamilies(kind: 'transaction' | 'group', loadTimes: LoadTimes, nowMs: number): Family[] {
  const stats = loadTimes.stats(nowMs);
  const stem = `kafka_server_${kind}_coordinator_metrics_partition_load_time`;
  const what = `to load a ${kind} coordinator partition in the last minute, in milliseconds`;
  return [
    gauge(`${stem}_max`, `Longest time ${what}`, () => stats?.longestMs ?? null),
    gauge(`${stem}_avg`, `Mean time ${what}`, () => stats?.meanMs ?? null),
  ];
}

/** Returns the number of groups or transactional ids in a state, or in all states. */
type Count = (state?: string) => number;

/** Adds up the shards' counts by state. */
function countOf(shards: readonly ReadonlyMap<string, number>[]): Count {
  const byState = new Map<string, number>();
  let total = 0;
  for (const shard of shards) {
    for (const [state, count] of shard) {
      byState.set(state, (byState.get(state) ?? 0) + count);
      total += count;
    }
  }
  return (state) => (state === undefined ? total : (byState.get(state) ?? 0));
}

function perState(states: readonly string[], count: Count): Sample[] {
  return states.map((state) => ({ labels: { state }, value: count(state) }));
}
