/**
 * Computes /health/settled, which reports whether a rolling restart may stop the next broker.
 *
 * "Ready" means that this broker is serving. "Settled" also requires that its replicas have caught up, that the other brokers can
 * reach it, and that the cluster can tolerate losing one more replica and one more voter wherever its size allows. A sick node
 * counts as neither.
 */
import type { NodeId } from '@jackdaw/base';
import { sickBrokerText } from '@jackdaw/client';
import {
  effectiveMinIsr,
  hasVoterToSpare,
  namedPartitions,
  restartVerdict,
  someNames,
  votersThatSpareOne,
  type MetadataImage,
} from '@jackdaw/metadata';
import type { HealthReport } from '../web/observability/admin-server.ts';

export interface PeerFindings {
  /** Whether the controller responded, and this broker has applied everything that any node knows to be committed. */
  readonly isCurrent: boolean;
  /** Describes each node that is silent, has a hung disk or holds up writes. */
  readonly faults: ReadonlyMap<NodeId, string>;
  /** The nodes that this one cannot reach. */
  readonly unreached: readonly NodeId[];
}

export interface SettledInput extends PeerFindings {
  readonly nodeId: NodeId;
  readonly ready: HealthReport;
  readonly image: MetadataImage;
  readonly minIsrOf: (topicName: string) => number;
  /**
   * Whether an active controller is known. Without one, the metadata image is not updated, and may wrongly show every broker in
   * sync.
   */
  readonly hasController: boolean;
  readonly voterIds: readonly NodeId[];
  /** The voters with a replaced disk that do not count yet. `voterIds` may omit them. */
  readonly replacedVoterIds: readonly NodeId[];
  /** The brokers that have not connected to this one since it started. */
  readonly unreachedBy: readonly NodeId[];
}

export function settledReport(input: SettledInput): HealthReport {
  const { ready, image, nodeId } = input;
  if (!ready.isOk) return ready;
  const sick = new Set(input.faults.keys());
  const causes = new Map(input.faults);
  for (const { brokerId, sideline } of image.brokers.values()) {
    if (sideline === null) continue;
    if (sideline.reason !== 'operator') sick.add(brokerId);
    const remedy = sideline.reason === 'operator' ? `. To end that, run: jackdaw broker readmit ${brokerId}` : '';
    causes.set(brokerId, sickBrokerText({ ...sideline, brokerId, isSidelined: true }) + remedy);
  }
  const { behind, atRisk, interrupted } = classifyPartitions(input, sick);
  // An operator's verdict survives restarts, so waiting for this broker to join the ISRs would never end.
  const isKeptOut = image.brokers.get(nodeId)?.sideline?.reason === 'operator';
  const reasons = [
    ...(isKeptOut ? [] : reasonAbout(behind, 'not in sync on this broker yet')),
    ...reasonAbout(atRisk, 'would fall below min.insync.replicas if another broker stopped'),
    ...(input.hasController ? [] : ['no controller is known']),
    ...(input.hasController && !input.isCurrent
      ? ["the controller has not confirmed that this broker's metadata is current"]
      : []),
    ...quorumReasons(input, sick),
    ...input.unreachedBy.map((id) => `broker ${id} has not connected to this broker's advertised address yet`),
  ];
  const warnings = [
    ...(ready.warnings ?? []),
    ...reasonAbout(interrupted, 'interrupted whenever a broker that hosts them restarts'),
  ];
  return reasons.length === 0 && !sick.has(nodeId)
    ? { isOk: true, reasons, warnings: [...warnings, ...causes.values()] }
    : { isOk: false, reasons: [...causes.values(), ...reasons], warnings };
}

/** Counts partitions, and keeps the names of the first few. */
class PartitionSample {
  count = 0;
  readonly names: string[] = [];

  add(topicName: string, partition: number): void {
    if (this.count++ < namedPartitions) this.names.push(`${topicName}-${partition}`);
  }
}

/** Classifies all partitions in one pass. It uses plain loops, because it runs every few seconds on up to tens of thousands. */
function classifyPartitions(
  { image, nodeId, minIsrOf }: SettledInput,
  sick: ReadonlySet<NodeId>,
): Readonly<Record<'behind' | 'atRisk' | 'interrupted', PartitionSample>> {
  const found = { behind: new PartitionSample(), atRisk: new PartitionSample(), interrupted: new PartitionSample() };
  const isAnother = (id: NodeId): boolean => id !== nodeId;
  for (const { name, partitions } of image.topicsById.values()) {
    const configured = minIsrOf(name);
    for (const [id, registration] of partitions) {
      const { replicas, addingReplicas, isr } = registration;
      const replicaCount = replicas.length - addingReplicas.length;
      const verdict = restartVerdict({ replicaCount, isr, minIsr: effectiveMinIsr(configured, registration) }, isAnother, sick);
      if (verdict !== 'spared') found[verdict].add(name, id);
      // Do not wait for a replica that a reassignment is still adding, which may take hours.
      if (!isr.includes(nodeId) && replicas.includes(nodeId) && !addingReplicas.includes(nodeId)) found.behind.add(name, id);
    }
  }
  return found;
}

function reasonAbout({ count, names }: PartitionSample, what: string): string[] {
  return count === 0 ? [] : [`${count} partition(s) ${what}: ${someNames(names, count)}`];
}

function quorumReasons({ image, voterIds, replacedVoterIds, unreached }: SettledInput, sick: ReadonlySet<NodeId>): string[] {
  const all = [...new Set([...voterIds, ...replacedVoterIds])];
  if (all.length < votersThatSpareOne) return [];
  const down = all.filter((id) => unreached.includes(id) || image.brokers.get(id)?.fenced === true);
  const replaced = all.filter((id) => replacedVoterIds.includes(id) && !down.includes(id));
  const unreliable = all.filter((id) => sick.has(id) && !down.includes(id) && !replaced.includes(id));
  if (hasVoterToSpare({ voters: all.length, running: all.length - down.length - replaced.length - unreliable.length })) return [];
  const describe = (ids: readonly NodeId[], state: string): string[] =>
    ids.length === 0
      ? []
      : [`${ids.length} of ${all.length} voters ${ids.length > 1 ? 'are' : 'is'} ${state}: ${ids.join(', ')}`];
  const causes = [...describe(down, 'down'), ...describe(replaced, 'catching up on a new disk'), ...describe(unreliable, 'sick')];
  return [`the quorum cannot lose another voter while ${causes.join(', and ')}`];
}
