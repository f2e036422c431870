/**
 * Computes the cluster overview and its health verdict, with reasons and remedies.
 */
import { quorumRisk } from '@jackdaw/client';
import type { BrokerRow, Overview, Verdict } from '../contract.ts';
import { noRates } from '../stats/cluster-stats.ts';
import type { Counts } from '../stats/partition-counts.ts';
import { brokerRows, type OverviewSources } from './broker-rows.ts';

/** The fraction of free disk space below which the cluster is reported as degraded. */
const lowDiskFraction = 0.1;

export function overviewOf(parts: OverviewSources): Overview {
  const { host } = parts;
  const brokers = brokerRows(parts);
  const { leaderId, term, voters } = host.quorum();
  const counts = parts.counts.all;
  const rates = { ...noRates };
  for (const { rates: own } of brokers) {
    if (own === null) continue;
    rates.bytesIn += own.bytesIn;
    rates.bytesOut += own.bytesOut;
    rates.recordsIn += own.recordsIn;
    rates.requests += own.requests;
  }
  const isBalancePaused = host.areMovesPaused();
  return {
    ...healthOf({ counts, brokers, hasController: leaderId !== null }),
    controllerId: leaderId,
    term,
    voters,
    quorumRisk: quorumRisk(voters, new Set([...voters, ...brokers.map(({ id }) => id)]).size),
    brokers,
    topics: host.cluster().topicsById.size,
    ...counts,
    rates,
    bytes: brokers.reduce((sum, { bytes }) => sum + bytes, 0),
    isBalancePaused,
  };
}

interface Situation {
  readonly counts: Counts;
  readonly brokers: readonly BrokerRow[];
  readonly hasController: boolean;
}

function healthOf({ counts, brokers, hasController }: Situation): { verdict: Verdict; reasons: string[] } {
  const gone = brokers.filter(({ state }) => state === 'offline').map(({ id }) => id);
  const { offline, underReplicated, underMinIsr } = counts;
  const start = gone.length === 0 ? 'start the brokers that host their replicas' : `start broker ${gone.join(', ')}`;
  const severe = [
    ...(hasController
      ? []
      : ['There is no active controller: a majority of the voters must be running. Start the stopped voters.']),
    ...(offline > 0 ? [`${partitions(offline)} no leader and cannot be read or written: ${start}.`] : []),
  ];
  const isFew = underMinIsr > offline;
  const mild = [
    ...(isFew
      ? [`${partitions(underMinIsr)} fewer in-sync replicas than min.insync.replicas, so acks=all writes fail: ${start}.`]
      : []),
    ...(gone.length > 0 ? [`Broker ${gone.join(', ')} is offline. Restart it, or reassign its replicas.`] : []),
    ...brokers.flatMap(diskWarnings),
    ...(underReplicated > 0 && gone.length === 0
      ? [`${partitions(underReplicated)} out-of-sync replicas, which should catch up automatically.`]
      : []),
  ];
  const verdict = severe.length > 0 ? 'unavailable' : mild.length > 0 ? 'degraded' : 'healthy';
  return { verdict, reasons: [...severe, ...mild] };
}

function partitions(count: number): string {
  return count === 1 ? '1 partition has' : `${count} partitions have`;
}

function diskWarnings({ id, disk, failedDirectories }: BrokerRow): string[] {
  const failed = failedDirectories.map(
    (path) => `Log directory ${path} on broker ${id} has failed. Replace the disk, then restart the broker.`,
  );
  if (disk === null || disk.free >= disk.total * lowDiskFraction) return failed;
  const percent = Math.floor((100 * disk.free) / disk.total);
  return [
    ...failed,
    `Broker ${id} has ${percent} % free disk space. Reduce the retention of large topics, or reassign replicas.`,
  ];
}
