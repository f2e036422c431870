/**
 * Computes the cluster overview and its health verdict, with reasons and remedies.
 */
import { quorumRisk } from '@jackdaw/client';
import type { BrokerRow, Overview, Verdict } from '../contract.ts';
import { noRates } from '../stats/cluster-stats.ts';
import type { Counts } from '../stats/partition-counts.ts';
import type { Parts } from '../http/call.ts';
import { brokerRows } from './broker-rows.ts';

/** The fraction of free disk space below which the cluster is reported as degraded. */
const scarceShare = 0.1;

export function overviewOf(parts: Pick<Parts, 'host' | 'stats' | 'counts'>): Overview {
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
  const start = gone.length === 0 ? 'start the brokers that hold them' : `start broker ${gone.join(', ')}`;
  const severe = [
    ...(hasController ? [] : ['There is no controller: a majority of the voters must run. Start the missing ones.']),
    ...(offline > 0 ? [`${partitions(offline)} no leader and can be neither read nor written: ${start}.`] : []),
  ];
  const isFew = underMinIsr > offline;
  const mild = [
    ...(isFew
      ? [`${partitions(underMinIsr)} fewer replicas in sync than min.insync.replicas and take no records: ${start}.`]
      : []),
    ...(gone.length > 0 ? [`Broker ${gone.join(', ')} is gone. Start it again, or move its replicas to others.`] : []),
    ...brokers.flatMap(diskTroubles),
    ...(underReplicated > 0 && gone.length === 0
      ? [`${partitions(underReplicated)} replicas that are not in sync; they catch up by themselves.`]
      : []),
  ];
  const verdict = severe.length > 0 ? 'unavailable' : mild.length > 0 ? 'degraded' : 'healthy';
  return { verdict, reasons: [...severe, ...mild] };
}

function partitions(count: number): string {
  return count === 1 ? '1 partition has' : `${count} partitions have`;
}

function diskTroubles({ id, disk, failedDirectories }: BrokerRow): string[] {
  const failed = failedDirectories.map(
    (path) => `The disk of ${path} on broker ${id} has failed. Replace it, then restart the broker.`,
  );
  if (disk === null || disk.free >= disk.total * scarceShare) return failed;
  const percent = Math.floor((100 * disk.free) / disk.total);
  return [
    ...failed,
    `The disk of broker ${id} has ${percent} % left. Shorten the retention of large topics, or move replicas away.`,
  ];
}
