/**
 * Creates a streams group's missing repartition and changelog topics on behalf of a member, and reports why that fails.
 *
 * The heartbeat does not wait for the topics. A group has one attempt in progress at most.
 */
import type { ShardState } from '../shard-state.ts';
import type { InternalTopicCreator } from '../types.ts';
import { summarizeNames, type Status } from './configure-topology.ts';
import type { StreamsGroup } from './group.ts';

/** The minimum time between attempts. */
const retryBackoffMs = 5_000;

export function maybeCreateInternalTopics(
  state: ShardState,
  group: StreamsGroup,
  creator: InternalTopicCreator | undefined,
): void {
  const { extension } = group;
  const missingTopics = extension.configuredFor(state.topics)?.missingTopics ?? [];
  if (missingTopics.length === 0) extension.topicCreationFailure = null;
  if (missingTopics.length === 0 || creator === undefined || state.deadlines.nowMs < extension.nextTopicCreationMs) return;
  // As in Kafka, a member that may not create all of the topics creates none. Another member may have the permission.
  const denied = creator.findUnauthorized(missingTopics.map(({ name }) => name));
  extension.topicCreationDenial =
    denied.length === 0 ? null : `The application is not authorized to CREATE ${summarizeNames(denied)}.`;
  if (denied.length > 0) return;
  extension.nextTopicCreationMs = Number.POSITIVE_INFINITY;
  creator.create(missingTopics, (failure) => {
    extension.topicCreationFailure = failure;
    extension.nextTopicCreationMs = state.deadlines.nowMs + retryBackoffMs;
  });
}

/** Returns the status of a group whose topics are missing or incorrectly partitioned, or null if it is ready. */
export function topicStatusOf(state: ShardState, { extension }: StreamsGroup): Status | null {
  const { problem = null, missingTopics = [] } = extension.configuredFor(state.topics) ?? {};
  const failure = extension.topicCreationDenial ?? extension.topicCreationFailure;
  if (problem === null || missingTopics.length === 0 || failure === null) return problem;
  return { ...problem, statusDetail: `${problem.statusDetail}. ${failure}` };
}
