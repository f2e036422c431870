/**
 * Finds out which consumers have lost their group coordinator.
 *
 * A fetch does not name its group, but it has a client id and topics. The new coordinators know both for each of their members.
 */
import { Slices, type Clock, type EventLoop, type Timers } from '@jackdaw/base';
import type { GroupShard } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, internalTopics, type ListClassicConsumersResponse } from '@jackdaw/protocol';
import { sleep } from '../../runtime/time/sleep.ts';
import { waitUntil } from '../../runtime/time/wait-until.ts';
import { peerApis } from '../peers/peer-apis.ts';
import { PeerError, type PeerClient } from '../peers/peer-client.ts';

type Groups = ListClassicConsumersResponse['groups'];

/** Whether a fetch with this client id and these topics may come from one of the consumers. */
export type ConsumerFilter = (clientId: string, topics: readonly { readonly topic: string }[]) => boolean;

export interface AskingBroker {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly peers: Pick<PeerClient, 'call'>;
}

export interface CoordinatingBroker extends EventLoop {
  readonly timers: Timers;
  readonly groups: { readonly loadedShardAt: (partition: number) => GroupShard | undefined };
}

const loadWaitMs = 1_500;
const timeoutMs = loadWaitMs + 500;
const pollIntervalMs = 10;
/** Bounds the client ids and topics in a response. */
const maxNames = 20_000;
/** How long a broker keeps asking. By then, a consumer that has not been led to its coordinator is about to restart itself. */
const lookupTimeoutMs = 30_000;
const retryBackoffMs = 250;

/**
 * Asks the coordinator of a partition of `__consumer_offsets`. If it cannot say, the filter matches nothing, because a needless
 * rejoin could make a consumer of another group skip records.
 */
export async function findMovedConsumers(broker: AskingBroker, partition: number): Promise<ConsumerFilter> {
  const { clock, timers, image, peers } = broker;
  for (const deadlineMs = clock.monotonicMs() + lookupTimeoutMs; clock.monotonicMs() < deadlineMs;) {
    const leader = image().topicByName(internalTopics.consumerOffsets)?.partitions.get(partition)?.leader ?? -1;
    try {
      const request = { partitions: [partition] };
      const { errorCode, groups } = await peers.call(leader, peerApis.listClassicConsumers, { request, timeoutMs });
      if (errorCode === ErrorCode.NONE) return filterOf(groups);
      if (errorCode === ErrorCode.MESSAGE_TOO_LARGE) break;
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
    }
    await sleep(timers, retryBackoffMs);
  }
  return () => false;
}

/** Handles another broker's request, which usually arrives while the partitions are still loading. */
export async function listClassicConsumers(
  broker: CoordinatingBroker,
  partitions: readonly number[],
): Promise<ListClassicConsumersResponse> {
  const deadlineMs = broker.clock.monotonicMs() + loadWaitMs;
  const polling = { intervalMs: pollIntervalMs, isOver: () => broker.clock.monotonicMs() >= deadlineMs };
  const slices = new Slices('ListClassicConsumers', broker);
  const groups: Groups[number][] = [];
  let names = 0;
  for (const partition of partitions) {
    if (slices.isOver) await new Promise<void>(slices.next);
    await waitUntil(broker.timers, () => broker.groups.loadedShardAt(partition) !== undefined, polling);
    const shard = broker.groups.loadedShardAt(partition);
    if (shard === undefined) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, groups: [] };
    for (const group of shard.listClassicConsumers()) {
      names += group.clientIds.length + (group.topics?.length ?? 0);
      if (names > maxNames) return { errorCode: ErrorCode.MESSAGE_TOO_LARGE, groups: [] };
      groups.push(group);
    }
  }
  return { errorCode: ErrorCode.NONE, groups };
}

function filterOf(groups: Groups): ConsumerFilter {
  const subscriptions = new Map<string, (ReadonlySet<string> | null)[]>();
  for (const { clientIds, topics } of groups) {
    const subscription = topics === null ? null : new Set(topics);
    for (const clientId of clientIds) {
      const known = subscriptions.get(clientId);
      if (known === undefined) subscriptions.set(clientId, [subscription]);
      else known.push(subscription);
    }
  }
  return (clientId, topics) =>
    subscriptions.get(clientId)?.some((subscribed) => topics.some(({ topic }) => subscribed?.has(topic) ?? true)) ?? false;
}
