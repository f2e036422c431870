/** Describes a sick broker and its remedy, in clauses that the tools combine. */
import { abridged } from '@jackdaw/base';
import type { SickBroker } from '../admin/sick-brokers.ts';
import { partitionsHave, utcTime } from './finding.ts';

/** Names the broker, its fault and when that began, and anything that keeps the cluster waiting for the broker. */
export function sickBrokerText(sick: SickBroker): string {
  const { brokerId, isSidelined, reason, detail, sinceMs, obstacle = null } = sick;
  const kept = keptPartitionsText(sick);
  const since = utcTime(sinceMs);
  return [
    `broker ${brokerId} has been ${isSidelined ? 'sidelined' : 'sick'} since ${since}: ${detail || `the reason is "${reason}"`}`,
    ...(obstacle === null ? [] : [`it is not sidelined because ${obstacle}`]),
    ...(kept === null ? [] : [kept]),
  ].join('; ');
}

/** Describes the partitions that cannot spare the broker, or returns null if there are none. */
export function keptPartitionsText({ keptPartitionCount: count = 0, keptPartitions: names = [] }: SickBroker): string | null {
  if (count === 0) return null;
  const list = names.length === 0 ? '' : `: ${abridged(names, names.length, { total: count })}`;
  return `${partitionsHave(count)} too few other in-sync replicas, racks or machines to stop waiting for it${list}`;
}

const remedies: ReadonlyMap<string, string> = new Map([
  ['disk', 'check that disk'],
  ['link', 'check the network between these brokers'],
  ['silent', 'check its machine and its network'],
  ['catching-up', 'wait until it has copied its replicas'],
]);

export function sickBrokerRemedy({ brokerId, isSidelined, reason, readmitInMs = null }: SickBroker): string {
  if (reason === 'operator')
    return `it stays sidelined, even after a restart, until you run \`jackdaw broker readmit ${brokerId}\``;
  if (readmitInMs !== null) return `it will be readmitted in ${Math.ceil(readmitInMs / 1_000)} s if it keeps pace`;
  const remedy = remedies.get(reason) ?? 'check its load, its disks and its network';
  return isSidelined ? `${remedy}; the broker is readmitted once it keeps pace` : remedy;
}
