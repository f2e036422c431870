/**
 * Computes /health/settled, which reports whether a rolling restart may stop the next broker.
 *
 * "Ready" means that this broker is serving. "Settled" also requires that its replicas have caught up, that the other brokers can
 * reach it, and that the cluster can tolerate losing one more replica and one more voter wherever its size allows. A sick node
 * counts as neither.
 *
 * The endpoint needs no login, so the report names no topics.
 */
import type { NodeId, Slices } from '@jackdaw/base';
import { assessHealth, countPartition, noPartitionProblems, type FindingKind, type HealthSurvey } from '@jackdaw/client';
import {
  effectiveMinIsr,
  hasVoterToSpare,
  noLeader,
  restartVerdict,
  votersThatSpareOne,
  type MetadataImage,
} from '@jackdaw/metadata';
import type { MinIsrSetting } from '@jackdaw/protocol';
import type { HealthReport } from '../../web/observability/admin-server.ts';

export interface SettledInput {
  readonly nodeId: NodeId;
  readonly ready: HealthReport;
  readonly survey: HealthSurvey;
  readonly image: MetadataImage;
  readonly minIsrOf: (topicName: string) => MinIsrSetting;
  readonly voterIds: readonly NodeId[];
  /** The voters with a replaced disk that do not count yet. `voterIds` may omit them. */
  readonly replacedVoterIds: readonly NodeId[];
  /** The voters to which this node has no Raft connection. */
  readonly unreachedVoterIds: readonly NodeId[];
  /** The brokers that have not connected to this one since it started. */
  readonly unreachedBy: readonly NodeId[];
}

export interface SettledReport extends HealthReport {
  /** Whether this broker has current metadata, and is in sync with every leader of its partitions. */
  readonly isCaughtUp: boolean;
}

/** The findings that can explain why a restart must wait. All others are only warnings: a restart may be their cure. */
const causeKinds: ReadonlySet<FindingKind> = new Set(['sick_broker', 'unreachable', 'stale_metadata', 'voter_down']);

const partitionsPerClockCheck = 128;

export async function settledReport(input: SettledInput, slices: Slices): Promise<SettledReport> {
  const { ready, image, nodeId, survey } = input;
  if (!ready.isOk) return { ...withoutTopics(ready), isCaughtUp: false };
  const faulty = survey.sickBrokers.filter(({ reason }) => reason !== 'operator').map(({ brokerId }) => brokerId);
  const sick = new Set([...faulty, ...survey.silentNodes, ...survey.staleNodes]);
  const { behind, behindLeader, atRisk, interrupted, ...partitions } = await classifyPartitions(input, sick, slices);
  // An operator's verdict survives restarts, so waiting for this broker to join the ISRs would never end.
  const isKeptOut = image.brokers.get(nodeId)?.sideline?.reason === 'operator';
  const reasons = [
    ...(isKeptOut ? [] : reasonAbout(behind, 'not in sync on this broker yet')),
    ...reasonAbout(atRisk, 'would fall below min.insync.replicas, or lose their last healthy replica, if another broker stopped'),
    // Without a controller the metadata is not updated, and may wrongly show every broker in sync.
    ...(survey.hasController ? [] : ["no controller has confirmed that this broker's metadata is current"]),
    ...quorumReasons(input, sick),
    ...input.unreachedBy.map((id) => `broker ${id} has not connected to this broker's advertised address yet`),
  ];
  const isOk = reasons.length === 0 && !sick.has(nodeId);
  const causes: string[] = [];
  const warnings = [
    ...(withoutTopics(ready).warnings ?? []),
    ...reasonAbout(interrupted, 'interrupted whenever a broker that hosts them restarts'),
  ];
  for (const { kind, problem, remedy } of assessHealth({ ...survey, partitions })) {
    (!isOk && causeKinds.has(kind) ? causes : warnings).push(`${problem}; ${remedy}`);
  }
  return { isOk, reasons: [...causes, ...reasons], warnings, isCaughtUp: survey.hasController && behindLeader === 0 };
}

/** The warnings of the readiness report come from the features, and may name topics. */
export function withoutTopics(ready: HealthReport): HealthReport {
  const count = ready.warnings?.length ?? 0;
  return count === 0 ? ready : { ...ready, warnings: [`this broker has ${count} warning(s), which /health/ready lists`] };
}

type PartitionCounts = Record<
  'behind' | 'behindLeader' | 'atRisk' | 'interrupted' | 'offline' | 'underReplicated' | 'underMinIsr',
  number
>;

/** Classifies all partitions in one time-sliced pass, because it runs every few seconds on up to tens of thousands. */
async function classifyPartitions(
  { image, nodeId, minIsrOf }: SettledInput,
  sick: ReadonlySet<NodeId>,
  slices: Slices,
): Promise<PartitionCounts> {
  let count = 0;
  const found = { behind: 0, behindLeader: 0, atRisk: 0, interrupted: 0, ...noPartitionProblems };
  const isAnother = (id: NodeId): boolean => id !== nodeId;
  for (const { name, partitions } of image.topicsById.values()) {
    const configured = minIsrOf(name);
    for (const registration of partitions.values()) {
      if (++count % partitionsPerClockCheck === 0 && slices.isOver) await new Promise<void>(slices.next);
      const { replicas, addingReplicas, isr, leader } = registration;
      const replicaCount = replicas.length - addingReplicas.length;
      const verdict = restartVerdict({ replicaCount, isr, minIsr: effectiveMinIsr(configured, registration) }, isAnother, sick);
      if (verdict !== 'spared') found[verdict]++;
      // Do not wait for a replica that a reassignment is still adding, which may take hours.
      if (!isr.includes(nodeId) && replicas.includes(nodeId) && !addingReplicas.includes(nodeId)) {
        found.behind++;
        if (leader !== noLeader) found.behindLeader++;
      }
      countPartition(found, registration, configured);
    }
  }
  return found;
}

function reasonAbout(count: number, what: string): string[] {
  return count === 0 ? [] : [`${count} partition(s) ${what}`];
}

function quorumReasons(input: SettledInput, sick: ReadonlySet<NodeId>): string[] {
  const { image, voterIds, replacedVoterIds } = input;
  const unreached = [...input.unreachedVoterIds, ...input.survey.silentNodes];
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
