/**
 * Lists the source's groups that a mirror selects, and checks that the list is complete.
 *
 * ListGroups succeeds on every live broker even if a partition of `__consumer_offsets` has no leader, and silently omits that
 * partition's groups. The same happens to a partition whose leader changes between two brokers' responses. The topic's metadata
 * is therefore read before and after the listing.
 *
 * A group can have configs before its first member joins. ListGroups omits such a group, so the groups' configs are listed too.
 */
import { abridged } from '@jackdaw/base';
import {
  KafkaError,
  listConfigResources,
  listGroups,
  UnsupportedError,
  type Cluster,
  type GroupFilter,
  type PartitionMetadata,
} from '@jackdaw/client';
import { ErrorCode, queueNames } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import { isSelected, type Selection } from './names.ts';
import { hasWildcard, literalNames } from './source-page.ts';
import type { TargetCluster } from './target.ts';

export interface SelectedGroup {
  readonly groupId: string;
  /** Empty if the source does not report group types, or did not list the group. */
  readonly type: string;
  readonly hasMembers: boolean;
  readonly mayHaveConfigs: boolean;
}

/** `unchecked` means that the mirror's user may not describe `__consumer_offsets`, or list the groups that have configs. */
export type Coverage = { readonly kind: 'complete' | 'unchecked' } | { readonly kind: 'incomplete'; readonly reason: string };

export interface GroupListing {
  /** Includes every group that is selected by its full name, even if the source did not list it. */
  readonly groups: readonly SelectedGroup[];
  /** The types of all groups, selected or not, by id. */
  readonly types: ReadonlyMap<string, string>;
  readonly unselectedCount: number;
  readonly coverage: Coverage;
}

const offsetsTopic = '__consumer_offsets';
const maxAttempts = 3;
/** The state that Kafka reports for a group that does not exist. */
const unlisted = 'Dead';

/** Returns the groups whose offsets the mirror copies. A queue's group is among them unless it is excluded. */
export function groupSelectionOf({ name, groups, prefix }: MirrorDefinition, target: TargetCluster): Selection {
  const queues = prefix === '' ? target.copiesOf(name).filter((copy) => target.isQueue(copy.name)) : [];
  return { ...groups, included: [...groups.included, ...queues.map((queue) => queueNames(queue.name).groupId)] };
}

export async function listSelectedGroups(source: Cluster, selection: Selection, filter: GroupFilter = {}): Promise<GroupListing> {
  for (let attempt = 1; ; attempt++) {
    // Only wildcards depend on a complete listing. A group that is selected by name is read from its coordinator, so a missing
    // coordinator causes an error rather than a silent omission.
    const before = hasWildcard(selection) ? await offsetsPartitions(source) : [];
    const listed = (await listGroups(source, filter)).filter(({ protocolType }) => protocolType !== 'connect');
    const after = hasWildcard(selection) ? await offsetsPartitions(source) : [];
    const hasMoved = leadersOf(before) !== leadersOf(after);
    if (hasMoved && attempt < maxAttempts) continue;
    const groups = new Map<string, SelectedGroup>();
    const configured = await configuredGroups(source);
    const add = (groupId: string, type: string, state: string): void => {
      // Without a listing, skip the classic groups, to which no config applies. A source that reports no types has only those.
      const isGuessed = state === unlisted || (type !== '' && type !== 'classic');
      const mayHaveConfigs = typeof configured === 'string' ? isGuessed : configured.has(groupId);
      groups.set(groupId, { groupId, type, hasMembers: hasMembers(state), mayHaveConfigs });
    };
    for (const groupId of [...literalNames(selection), ...(typeof configured === 'string' ? [] : configured)])
      add(groupId, '', unlisted);
    for (const { groupId, type, state } of listed) add(groupId, type, state);
    const coverage = coverageOf(after, hasMoved);
    const mayHideConfigs = configured === 'denied' && hasWildcard(selection);
    return {
      groups: [...groups.values()].filter(({ groupId }) => isSelected(groupId, selection)),
      types: new Map(Array.from(groups, ([groupId, { type }]) => [groupId, type])),
      unselectedCount: listed.filter(({ groupId }) => !isSelected(groupId, selection)).length,
      coverage: coverage.kind === 'complete' && mayHideConfigs ? { kind: 'unchecked' } : coverage,
    };
  }
}

/** Returns the ids of the groups that have configs. Kafka can list them from 4.1 on. */
async function configuredGroups(source: Cluster): Promise<ReadonlySet<string> | 'denied' | 'unsupported'> {
  try {
    return new Set(await listConfigResources(source, 'group'));
  } catch (error) {
    if (error instanceof UnsupportedError) return 'unsupported';
    if (error instanceof KafkaError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return 'denied';
    throw error;
  }
}

/**
 * Whether a group in this ListGroups state has members. An empty state, from a broker too old to report it, counts as no members.
 */
export function hasMembers(state: string): boolean {
  return !/^(empty|dead|)$/i.test(state);
}

/**
 * Returns the partitions of `__consumer_offsets`, or null if the user may not describe it. The list is empty if the topic does
 * not exist, as is the case before the first group is created.
 */
async function offsetsPartitions(source: Cluster): Promise<readonly PartitionMetadata[] | null> {
  const [topic] = (await source.fetchMetadata([offsetsTopic])).topics;
  if (topic?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];
  if (topic?.errorCode !== ErrorCode.NONE) return null;
  // Treat a leader that is not among the live brokers as missing. Metadata can still name it, but ListGroups is sent only to live
  // brokers.
  return topic.partitions
    .map((one) => (source.brokers.has(one.leaderId) ? one : { ...one, leaderId: -1 }))
    .sort((a, b) => a.partition - b.partition);
}

function leadersOf(partitions: readonly PartitionMetadata[] | null): string {
  return (partitions ?? []).map(({ leaderId, leaderEpoch }) => `${leaderId}/${leaderEpoch}`).join();
}

function coverageOf(partitions: readonly PartitionMetadata[] | null, hasMoved: boolean): Coverage {
  if (partitions === null) return { kind: 'unchecked' };
  const offline = partitions.filter(({ leaderId }) => leaderId < 0).map(({ partition }) => String(partition));
  if (offline.length > 0) {
    const cause = `${offsetsTopic} has no leader for partition(s) ${abridged(offline)} at the source`;
    return { kind: 'incomplete', reason: `${cause}, so some groups cannot be listed` };
  }
  if (!hasMoved) return { kind: 'complete' };
  return { kind: 'incomplete', reason: `the leaders of ${offsetsTopic} keep changing at the source, so groups may be missed` };
}
