/**
 * A new leader loads a share group's state only when a member fetches. If none does, dead-letter records that the previous
 * leader did not write would stay pending forever. The share coordinators know which partitions have pending records, so they
 * notify the leaders.
 *
 * The notification is repeated while records are pending. It has no effect on a leader that is already writing them, and makes
 * one that has failed start again.
 */
import { during, type NodeId, setRepeating, type Timer, type Timers } from '@jackdaw/base';
import type { ShareStateKey } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import type { ShareAcknowledgeRequest, ShareAcknowledgeResponseDraft } from '@jackdaw/protocol';
import { hasDeadLetters } from '../../core/groups/share-groups.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { type PeerClient, PeerError } from '../../core/peers/peer-client.ts';
import type { SharePartitions } from './share-partitions.ts';

export interface DeadLetterReminderOptions {
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly peers: PeerClient;
  /** Returns the share partitions in this broker's coordinator shards that have pending dead-letter records. */
  readonly pendingDeadLetters: () => Iterable<ShareStateKey>;
}

const intervalMs = 5_000;
/** The maximum number of partitions per round. The rest are notified in later rounds. */
const maxKeys = 1_000;

export class DeadLetterReminder {
  readonly #options: DeadLetterReminderOptions;
  readonly #timer: Timer;

  constructor(options: DeadLetterReminderOptions) {
    this.#options = options;
    this.#timer = setRepeating(options.timers, intervalMs, () => during('dead letters that are due', () => this.#remind()));
  }

  close(): void {
    this.#timer.cancel();
  }

  #remind(): void {
    const { image, pendingDeadLetters } = this.#options;
    if (!hasDeadLetters(image())) return;
    const due = new Map<NodeId, Map<string, ShareStateKey[]>>();
    let count = 0;
    for (const key of pendingDeadLetters()) {
      const leader = image().partition(key.topicId, key.partition)?.leader ?? -1;
      if (leader < 0) continue;
      const ofLeader = due.get(leader) ?? new Map<string, ShareStateKey[]>();
      due.set(leader, ofLeader.set(key.groupId, [...(ofLeader.get(key.groupId) ?? []), key]));
      if (++count >= maxKeys) break;
    }
    for (const [leader, groups] of due) for (const [groupId, keys] of groups) void this.#notifyLeader(leader, groupId, keys);
  }

  /** Sends a ShareAcknowledge request without acknowledgements, which only names the partitions. */
  async #notifyLeader(leader: NodeId, groupId: string, keys: readonly ShareStateKey[]): Promise<void> {
    const topics = keys.map(({ topicId, partition: partitionIndex }) => {
      return { topicId, partitions: [{ partitionIndex, acknowledgementBatches: [] }] };
    });
    const request = { groupId, memberId: null, shareSessionEpoch: 0, topics };
    try {
      await this.#options.peers.call(leader, peerApis.shareAcknowledge, { request, timeoutMs: intervalMs });
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
    }
  }
}

/** Handles a reminder on the leader. Loading a share partition resumes writing its dead-letter records. */
export function resumeDeadLetters(
  partitions: Pick<SharePartitions, 'open'>,
  { groupId, topics }: ShareAcknowledgeRequest,
): ShareAcknowledgeResponseDraft {
  for (const { topicId, partitions: ofTopic } of topics) {
    for (const { partitionIndex: partition } of ofTopic) partitions.open(groupId ?? '', { topicId, partition }, '');
  }
  return { throttleTimeMs: 0, errorCode: 0, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] };
}
