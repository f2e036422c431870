/**
 * ReadSharePositions: a share group's progress is stored by share coordinators on any broker, so its group coordinator collects
 * it with one request to each of them.
 */
import { Slices } from '@jackdaw/base';
import { coordinatorTopics } from '@jackdaw/metadata';
import type { ReadSharePositionsResponse } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import { peerTimeoutMs, type LagBroker } from './lag-broker.ts';

export type StoredPosition = ReadSharePositionsResponse['positions'][number];

export async function readSharePositions(broker: LagBroker, groupIds: readonly string[]): Promise<ReadSharePositionsResponse> {
  const slices = new Slices('group lag', broker);
  const indexes = new Map(groupIds.map((id, index) => [id, index]));
  const positions: StoredPosition[] = [];
  const maxPositions = broker.limits.valueOf('lagPartitions');
  for (const stored of broker.shareStates.positions()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const { groupId, topicId, partition, firstUnfinishedOffset: startOffset } = stored;
    const group = indexes.get(groupId);
    if (group === undefined) continue;
    const deliveryCompleteCount = Math.max(0, stored.deliveryCompleteCount - (startOffset - stored.startOffset));
    if (positions.push({ group, topicId, partition, startOffset, deliveryCompleteCount }) >= maxPositions) break;
  }
  return { positions };
}

/** Returns the positions from the brokers that respond, keyed by `sharePositionKey`. */
export async function collectSharePositions(
  broker: LagBroker,
  groupIds: readonly string[],
): Promise<ReadonlyMap<string, StoredPosition>> {
  const found = new Map<string, StoredPosition>();
  const stateTopic = groupIds.length === 0 ? null : broker.image().topicByName(coordinatorTopics.share.name);
  const leaders = new Set(Array.from(stateTopic?.partitions.values() ?? [], ({ leader }) => leader));
  const options = { request: { groupIds: [...groupIds] }, timeoutMs: peerTimeoutMs };
  const requests = [...leaders].map(async (leader) => {
    if (leader < 0) return;
    try {
      const { positions } = await broker.peers.call(leader, peerApis.readSharePositions, options);
      const slices = new Slices('group lag', broker);
      for (const position of positions) {
        if (slices.isOver) await new Promise<void>(slices.next);
        found.set(sharePositionKey(position.group, position.topicId, position.partition), position);
      }
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
    }
  });
  await Promise.all(requests);
  return found;
}

export function sharePositionKey(group: number, topicId: string, partition: number): string {
  return `${group} ${topicId} ${partition}`;
}
