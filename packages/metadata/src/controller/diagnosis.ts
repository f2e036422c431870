/**
 * Finds the broker that holds up writes, from the lagging replicas and the state of the disks that heartbeats report.
 *
 * All evidence is relative. A disk is at fault only if most others are much better, and any other lag only if one broker or
 * machine is common to all reports. So no broker is blamed when the whole cluster is slow or full.
 */

import { maxOf, type NodeId } from '@jackdaw/base';
import { lagLevels, type BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import type { Sideline } from '../image-parts.ts';

export type HealthReport = Pick<
  BrokerHeartbeatRequest,
  'laggingReplicas' | 'slowestLogDir' | 'fsyncMs' | 'metadataStallMs' | 'fullLogDir' | 'isLowOnSpace'
>;

export const noFaults: HealthReport = {
  laggingReplicas: [],
  slowestLogDir: '',
  fsyncMs: 0,
  metadataStallMs: 0,
  fullLogDir: '',
  isLowOnSpace: false,
};

export interface Diagnosis extends Pick<Sideline, 'reason' | 'detail'> {
  /** False if other brokers are just as suspect, or would do no better. */
  readonly isConclusive: boolean;
}

export interface Evidence {
  /** The latest report of each active broker that is responding. */
  readonly reports: ReadonlyMap<NodeId, HealthReport>;
  readonly diskLagMs: number;
  readonly controllerId: NodeId;
}

type Lag = HealthReport['laggingReplicas'][number] & { readonly leaderId: NodeId };

/** A broker that cannot store committed metadata for this long can no longer follow leader changes. */
export const maxMetadataStallMs = 3_000;
/** How many times slower than its peers a disk must be. */
const slowDiskFactor = 5;
/** A disk that completes no operation for this long counts as hung. */
export const hungDiskMs = 2_000;

export function diagnose(image: MetadataImage, evidence: Evidence): Map<NodeId, Diagnosis> {
  const { reports, diskLagMs } = evidence;
  const lags = [...reports]
    .flatMap(([leaderId, { laggingReplicas }]) => laggingReplicas.map((lag) => ({ ...lag, leaderId })))
    .filter(({ brokerId, leaderId }) => reports.has(brokerId) && !image.isSidelined(leaderId));
  const found = new Map<NodeId, Diagnosis>();
  for (const [id, report] of reports) {
    const isLagging = lags.some(({ brokerId }) => brokerId === id);
    const others = [...reports].filter(([otherId]) => otherId !== id).map(([, other]) => other);
    const diagnosis = diagnoseDisk(report, others, isLagging || image.isSidelined(id) ? diskLagMs : Infinity);
    if (diagnosis !== null) found.set(id, diagnosis);
  }
  const unexplained = lags.filter(
    ({ brokerId, level }) => level >= lagLevels.late && !found.has(brokerId) && !isSlowDisk(evidence, brokerId),
  );
  const open = unexplained.filter(({ brokerId }) => !image.isSidelined(brokerId));
  // A broker that also explains the lag of a sidelined one shows that the wrong end of their link was blamed.
  const ofAll = open.length > 0 ? commonBrokers(image, unexplained, evidence.controllerId) : [];
  const culprits = ofAll.length > 0 ? ofAll : commonBrokers(image, open, evidence.controllerId);
  const named = unexplained.filter(({ leaderId }) => !culprits.includes(leaderId)).map(({ brokerId }) => brokerId);
  for (const id of new Set([...culprits, ...named])) {
    if (!found.has(id)) found.set(id, { ...describeLag(id, unexplained), isConclusive: culprits.includes(id) });
  }
  return found;
}

function isSlowDisk({ reports, diskLagMs }: Evidence, brokerId: NodeId): boolean {
  return (reports.get(brokerId)?.fsyncMs ?? 0) >= diskLagMs;
}

/**
 * Compares a broker's disks with those of the brokers that would take over. A hung disk is worse than a full one, which still
 * serves reads and offset commits, and a full disk is worse than a slow one.
 */
function diagnoseDisk(report: HealthReport, others: readonly HealthReport[], limitMs: number): Diagnosis | null {
  const areMost = (isBetter: (other: HealthReport) => boolean): boolean => 2 * others.filter(isBetter).length > others.length;
  const isFaster = (other: HealthReport): boolean => diskWaitMs(report) > slowDiskFactor * diskWaitMs(other);
  const detail = describeSlowDisk(report, limitMs);
  if (detail !== null && isHung(report)) return { reason: 'disk', detail, isConclusive: areMost(isFaster) };
  if (isFull(report)) {
    const isConclusive = areMost((other) => !isFull(other) && !other.isLowOnSpace && !isHung(other));
    return { reason: 'disk', detail: `${report.fullLogDir} is full`, isConclusive };
  }
  const isSlow = detail !== null && areMost((other) => isFaster(other) && !isFull(other));
  return isSlow ? { reason: 'disk', detail, isConclusive: true } : null;
}

function isFull({ fullLogDir }: HealthReport): boolean {
  return fullLogDir !== '';
}

function isHung({ fsyncMs, metadataStallMs }: HealthReport): boolean {
  return fsyncMs >= hungDiskMs || metadataStallMs >= maxMetadataStallMs;
}

function diskWaitMs({ fsyncMs, metadataStallMs }: HealthReport): number {
  return Math.max(fsyncMs, metadataStallMs);
}

function describeSlowDisk({ slowestLogDir, fsyncMs, metadataStallMs }: HealthReport, limitMs: number): string | null {
  if (fsyncMs >= limitMs) return `fsyncs in ${slowestLogDir} ${fsyncMs >= hungDiskMs ? 'hang' : `take ${fsyncMs} ms`}`;
  return metadataStallMs >= maxMetadataStallMs ? 'writes to its metadata log directory hang' : null;
}

/** Returns the broker that is at one end of every lag, or else the brokers of such a machine. */
function commonBrokers(image: MetadataImage, lags: readonly Lag[], controllerId: NodeId): NodeId[] {
  const involved = [...new Set(lags.flatMap(({ brokerId, leaderId }) => [brokerId, leaderId]))];
  const isLagging = (id: NodeId): boolean => lags.some(({ brokerId }) => brokerId === id);
  // A leader whose followers are merely late may just be busy. It is suspect only if it is cut off from them, or lags too.
  const explainsAll = (ids: readonly NodeId[]): boolean =>
    lags.every(
      ({ brokerId, leaderId, level }) =>
        ids.includes(brokerId) || (ids.includes(leaderId) && (level === lagLevels.stalled || isLagging(leaderId))),
    );
  const machineOf = (id: NodeId): unknown => image.brokers.get(id)?.machine ?? id;
  const machines = involved.map((id) => involved.filter((other) => machineOf(other) === machineOf(id)));
  const brokers = involved.map((id) => [id]).filter(explainsAll);
  const candidates = brokers.length > 0 ? brokers : machines.filter((ids) => ids.length < involved.length && explainsAll(ids));
  // Either end of a broken link will do. Prefer a follower, whose recovery the leader can observe, and then the smaller change.
  const [best = []] = candidates.sort(
    (a, b) =>
      Number(b.some(isLagging)) - Number(a.some(isLagging)) ||
      Number(a.includes(controllerId)) - Number(b.includes(controllerId)) ||
      countLeaderships(image, a) - countLeaderships(image, b) ||
      maxOf(b) - maxOf(a),
  );
  return best;
}

function countLeaderships(image: MetadataImage, brokerIds: readonly NodeId[]): number {
  let count = 0;
  for (const { partitions } of image.topicsById.values()) {
    for (const { leader } of partitions.values()) if (brokerIds.includes(leader)) count++;
  }
  return count;
}

function describeLag(id: NodeId, all: readonly Lag[]): Pick<Diagnosis, 'reason' | 'detail'> {
  const lags = all.filter(({ brokerId, leaderId }) => brokerId === id || leaderId === id);
  const peers = [...new Set(lags.flatMap(({ brokerId, leaderId }) => [brokerId, leaderId]))].filter((peer) => peer !== id);
  const names = `broker${peers.length > 1 ? 's' : ''} ${peers.sort((a, b) => a - b).join(', ')}`;
  if (peers.length > 0 && lags.some(({ level }) => level === lagLevels.stalled)) {
    return { reason: 'link', detail: `replication between it and ${names} has stopped` };
  }
  const lagMs = maxOf(lags.map((lag) => lag.lagMs));
  return {
    reason: 'slow',
    detail: `it stores writes ${peers.length > 0 ? `from ${names} ` : ''}about ${lagMs} ms after other replicas`,
  };
}
