/** Recognizes the groups of Kafka Streams applications, which use the classic protocol or the streams protocol (KIP-1071). */
import { ClassicGroup } from './classic/group.ts';
import type { Group } from './group.ts';
import type { ShardState } from './shard-state.ts';
import { isStreamsGroup } from './streams/group.ts';
import { topicsOfSubtopologies } from './streams/topology.ts';

/** The assignor of Kafka Streams applications that use the classic protocol. */
const streamsAssignor = 'stream';

export function isStreamsApplication(group: Group): boolean {
  const protocols = group instanceof ClassicGroup ? [...group.members.values()].flatMap((member) => member.protocols) : [];
  return group.type === 'streams' || protocols.some(({ name }) => name === streamsAssignor);
}

/**
 * Returns the topics of the application's topology, or null if the group is not a Streams application. Only the streams protocol
 * reveals the topology. A classic group without members may be an application, because it does not remember its assignor.
 */
export function streamsTopicsOf({ groups }: ShardState, groupId: string): readonly string[] | null {
  const group = groups.active(groupId);
  if (isStreamsGroup(group)) return topicsOfSubtopologies(group.extension.topology?.spec.subtopologies ?? []);
  if (group !== undefined && group.members.size > 0) return isStreamsApplication(group) ? [] : null;
  return (groups.outline(groupId)?.type ?? 'classic') === 'classic' ? [] : null;
}
