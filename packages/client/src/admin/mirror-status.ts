/**
 * Describes mirrors by merging what each broker knows: the partitions that it leads, and the result of the last sync if it
 * coordinates the mirror.
 */
import { apis, mirrorTopicStates, type DescribeMirrorsResponse, type MirrorTopicState } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import { askBrokers } from './broker-fan-out.ts';
import type { MirroredPartition, MirroredTopic } from './mirrors.ts';

/** A mirrored partition's progress, with additional fields that are null while they are unknown. */
export interface MirrorPartitionStatus extends MirroredPartition {
  /** The offset up to which records have been copied from the source and replicated in this cluster. */
  readonly copiedEndOffset: number | null;
  /** The time since the source last responded to a fetch. */
  readonly lastContactAgeMs: number | null;
  /** How far the copy is behind the source, in time. */
  readonly lagMs: number | null;
  /** How long nothing has been written to the source partition. */
  readonly sourceIdleMs: number | null;
}

export interface MirrorTopicStatus extends MirroredTopic {
  readonly sourceTopic: string;
  readonly state: MirrorTopicState;
  readonly partitions: readonly MirrorPartitionStatus[];
}

export interface PromotedTopic {
  readonly topic: string;
  readonly sourceTopic: string;
  /** The offset at which each partition's copied records end. */
  readonly copiedEndOffsets: readonly number[];
}

/** Something that the mirror should copy and cannot. The problems of single partitions are part of their status. */
export interface MirrorProblem {
  /** For example `source`, `topic`, `config`, `group`, `acl`, `quota`, `promotion` or `coordinator`. Releases may add kinds. */
  readonly kind: string;
  /** The name of the source topic or the group, or '' if the problem concerns the whole mirror. */
  readonly resource: string;
  readonly message: string;
}

export interface MirrorStatus {
  readonly name: string;
  readonly isPaused: boolean;
  /** How long a source topic must go without writes before it is promoted. */
  readonly promotionIdleMs: number;
  /** The time since topics, configs and groups were last synced, or null if that is unknown. */
  readonly lastSyncAgeMs: number | null;
  readonly problems: readonly MirrorProblem[];
  /** The read-only copies, sorted by name. */
  readonly topics: readonly MirrorTopicStatus[];
  readonly promoted: readonly PromotedTopic[];
}

export interface MirrorQuery {
  /** Defaults to all mirrors. */
  readonly mirror?: string;
  /** Local topic names. Defaults to all topics. */
  readonly topics?: readonly string[];
}

type ReportedMirror = DescribeMirrorsResponse['mirrors'][number];
type ReportedTopic = ReportedMirror['topics'][number];

/** Returns the mirrors, sorted by name. The partitions of a broker that does not respond are omitted. */
export async function describeMirrors(cluster: Cluster, query: MirrorQuery = {}): Promise<MirrorStatus[]> {
  const draft = { mirror: query.mirror ?? null, topics: query.topics === undefined ? null : [...query.topics] };
  const ask = async (nodeId: number): Promise<DescribeMirrorsResponse> => {
    const body = await cluster.callNode(nodeId, apis.describeMirrors, draft);
    expectSuccess(body.errorCode);
    return body;
  };
  await cluster.fetchMetadata([]);
  const askAll = async (onSilent?: () => void): Promise<DescribeMirrorsResponse[]> => [
    ...(await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'mirrors', onSilent })).values(),
  ];
  const responses = await askAll(() => undefined);
  return merged(responses.length > 0 ? responses : await askAll());
}

function merged(responses: readonly DescribeMirrorsResponse[]): MirrorStatus[] {
  const newestFirst = responses.toSorted((a, b) => b.metadataOffset - a.metadataOffset);
  const reports = Map.groupBy(
    newestFirst.flatMap(({ mirrors }) => mirrors),
    ({ name }) => name,
  );
  return (newestFirst[0]?.mirrors ?? [])
    .map((mirror) => statusOf(mirror, reports.get(mirror.name) ?? []))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function statusOf({ name, isPaused, promotionIdleMs, topics }: ReportedMirror, reports: readonly ReportedMirror[]): MirrorStatus {
  const coordinator = reports.find(({ isCoordinator }) => isCoordinator);
  const byTopic = Map.groupBy(
    reports.flatMap((report) => report.topics),
    (topic) => topic.name,
  );
  const all = topics
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((topic) => ({ topic, status: mirrorTopicStatusOf(name, topic, byTopic.get(topic.name) ?? []) }));
  const silent = { kind: 'coordinator', resource: '', message: 'the broker that syncs topics and groups did not respond' };
  return {
    name,
    isPaused,
    promotionIdleMs,
    lastSyncAgeMs: known(coordinator?.lastSyncAgeMs ?? -1),
    problems: coordinator?.problems ?? [silent],
    topics: all.map(({ status }) => status).filter(({ state }) => state !== 'promoted'),
    promoted: all
      .filter(({ status }) => status.state === 'promoted')
      .map(({ topic }) => ({ topic: topic.name, sourceTopic: topic.sourceTopic, copiedEndOffsets: topic.copiedEndOffsets })),
  };
}

/** Merges the brokers' reports of one topic. During a leader change two may report a partition, and the first one counts. */
export function mirrorTopicStatusOf(
  mirror: string,
  { name: topic, sourceTopic, state, partitionCount }: Omit<ReportedTopic, 'partitions' | 'copiedEndOffsets'>,
  reports: readonly Pick<ReportedTopic, 'partitions'>[],
): MirrorTopicStatus {
  const partitions = new Map<number, MirrorPartitionStatus>();
  for (const one of reports.flatMap((report) => report.partitions)) {
    if (partitions.has(one.partition)) continue;
    partitions.set(one.partition, {
      topic,
      ...one,
      copiedEndOffset: known(one.copiedEndOffset),
      lastContactAgeMs: known(one.lastContactAgeMs),
      lagMs: known(one.lagMs),
      sourceIdleMs: known(one.sourceIdleMs),
    });
  }
  return {
    topic,
    mirror,
    sourceTopic,
    state: mirrorTopicStates[state] ?? 'mirroring',
    partitionCount,
    partitions: [...partitions.values()].sort((a, b) => a.partition - b.partition),
  };
}

function known(value: number): number | null {
  return value < 0 ? null : value;
}
