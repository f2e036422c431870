/**
 * A share group member whose requests are sent explicitly by the test, and the scenarios in which its session can end.
 *
 * It uses only the Kafka protocol, so the same scenarios run against Apache Kafka.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, ErrorCode, uuidOf } from '@jackdaw/protocol';
import { batchOf, createTopic, produce } from './broker-probe.ts';
import { RawConnection } from './raw-connection.ts';

/** A topic with one record, and the share group of the same name. */
export interface Queue {
  readonly port: number;
  readonly name: string;
  readonly topicId: string;
}

const groupResourceType = 32;

export async function createQueue(port: number, name: string, configs: Record<string, string> = {}): Promise<Queue> {
  const topicId = await createTopic(port, name);
  const connection = await RawConnection.open(port);
  const entries = Object.entries({ 'share.auto.offset.reset': 'earliest', ...configs });
  const resource = { resourceType: groupResourceType, resourceName: name };
  const resources = [{ ...resource, configs: entries.map(([key, value]) => ({ name: key, configOperation: 0, value })) }];
  const body = { resources, validateOnly: false };
  const altered = await connection.request({ ...apis.incrementalAlterConfigs, version: 1, body });
  assert.equal(altered.responses[0]?.errorCode, ErrorCode.NONE, altered.responses[0]?.errorMessage ?? '');
  assert.equal((await produce(connection, { topic: name, records: batchOf('task') })).errorCode, ErrorCode.NONE);
  connection.close();
  return { port, name, topicId };
}

export class ShareMember {
  readonly #queue: Queue;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  #sessionEpoch = 0;
  connection: RawConnection;

  private constructor(queue: Queue, connection: RawConnection) {
    this.#queue = queue;
    this.#ids = { groupId: queue.name, memberId: uuidOf(randomBytes(16)) };
    this.connection = connection;
  }

  static async connect(queue: Queue): Promise<ShareMember> {
    return new ShareMember(queue, await RawConnection.open(queue.port));
  }

  /** Joins the group and waits for an assignment. The queue's broker must be the coordinator. */
  async join(): Promise<void> {
    const body = { keyType: 0, coordinatorKeys: [this.#queue.name] };
    await this.connection.request({ ...apis.findCoordinator, version: 4, body });
    for (let epoch = 0, attempt = 0; ; attempt++) {
      const { errorCode, memberEpoch, assignment } = await this.heartbeat(epoch);
      if ((assignment?.topicPartitions.length ?? 0) > 0) return;
      assert.ok(attempt < 600, `no assignment; the last error code was ${errorCode}`);
      if (errorCode === ErrorCode.NONE) epoch = memberEpoch;
      await sleep(100);
    }
  }

  heartbeat(memberEpoch: number) {
    const body = { ...this.#ids, memberEpoch, subscribedTopicNames: memberEpoch === 0 ? [this.#queue.name] : null };
    return this.connection.request({ ...apis.shareGroupHeartbeat, version: 1, body });
  }

  /** Returns the record's delivery count, or null if the member did not get it. */
  async fetch({ epoch = this.#sessionEpoch, isForgetting = false } = {}): Promise<number | null> {
    const { topicId } = this.#queue;
    const body = {
      ...this.#ids,
      shareSessionEpoch: epoch,
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxRecords: 10,
      batchSize: 10,
      topics: epoch === 0 ? [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }] : [],
      forgottenTopicsData: isForgetting ? [{ topicId, partitions: [0] }] : [],
    };
    const response = await this.connection.request({ ...apis.shareFetch, version: 1, body });
    if (response.errorCode === ErrorCode.NONE) this.#sessionEpoch = epoch + 1;
    return response.responses[0]?.partitions[0]?.acquiredRecords[0]?.deliveryCount ?? null;
  }

  /** Fetches until the record arrives. */
  async acquire(maxAttempts = 40): Promise<number | null> {
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const deliveryCount = await this.fetch();
      if (deliveryCount !== null) return deliveryCount;
      await sleep(100);
    }
    return null;
  }

  async closeSession(): Promise<void> {
    const body = { ...this.#ids, shareSessionEpoch: -1, topics: [] };
    const response = await this.connection.request({ ...apis.shareAcknowledge, version: 1, body });
    assert.equal(response.errorCode, ErrorCode.NONE);
    this.#sessionEpoch = 0;
  }
}

/** A scenario that starts after a member has acquired the record for the first time. */
export interface SessionEnd {
  readonly name: string;
  readonly groupConfigs?: Record<string, string>;
  readonly end: (member: ShareMember, queue: Queue) => Promise<unknown>;
  /** The delivery count that another member sees next, as in Kafka 4.4.0; null if it does not get the record. */
  readonly nextCount: number | null;
}

export const sessionEnds: readonly SessionEnd[] = [
  { name: 'ShareAcknowledge with the final epoch', end: (member) => member.closeSession(), nextCount: 2 },
  { name: 'ShareFetch with the final epoch', end: (member) => member.fetch({ epoch: -1 }), nextCount: 2 },
  { name: 'a closed connection', end: (member) => Promise.resolve(member.connection.close()), nextCount: 2 },
  { name: 'a lock timeout', groupConfigs: { 'share.record.lock.duration.ms': '1000' }, end: async () => {}, nextCount: 2 },
  { name: 'leaving the group', end: (member) => member.heartbeat(-1), nextCount: null },
  { name: 'a fenced member epoch', end: (member) => member.heartbeat(1_000), nextCount: null },
  { name: 'a wrong session epoch', end: (member) => member.fetch({ epoch: 1_000 }), nextCount: null },
  { name: 'a new session on the same connection', end: (member) => member.fetch({ epoch: 0 }), nextCount: null },
  {
    name: 'a new session on a new connection, then closing the old connection',
    end: async (member, { port }) => {
      const old = member.connection;
      member.connection = await RawConnection.open(port);
      await member.fetch({ epoch: 0 });
      old.close();
    },
    nextCount: null,
  },
  { name: 'forgetting the partition', end: (member) => member.fetch({ isForgetting: true }), nextCount: null },
  {
    // Kafka leaves this record locked until the lock times out. Jackdaw redelivers it sooner, with the same count.
    name: 'forgetting the partition, then the final epoch',
    end: (member) => member.fetch({ isForgetting: true }).then(() => member.closeSession()),
    nextCount: 2,
  },
  {
    name: 'five closed sessions',
    end: async (member) => {
      for (const expected of [2, 3, 4, 5]) {
        await member.closeSession();
        assert.equal(await member.acquire(), expected);
      }
      await member.closeSession();
    },
    nextCount: null,
  },
];

/** Runs one scenario, and returns the delivery count that a second member sees afterwards. */
export async function nextDeliveryCount(port: number, name: string, scenario: SessionEnd): Promise<number | null> {
  const queue = await createQueue(port, name, scenario.groupConfigs);
  const [first, second] = [await ShareMember.connect(queue), await ShareMember.connect(queue)];
  try {
    await first.join();
    assert.equal(await first.acquire(), 1);
    await scenario.end(first, queue);
    return await second.acquire(scenario.nextCount === null ? 3 : 20);
  } finally {
    first.connection.close();
    second.connection.close();
  }
}
