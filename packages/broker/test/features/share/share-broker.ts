/** A test broker that leads one partition and serves share groups, with a manual clock. */
import { Ledger, Limits, ManualClock, type Timer, type Timers } from '@jackdaw/base';
import type { PartitionLog, ReadOptions } from '@jackdaw/log';
import {
  apis,
  encodeBatch,
  encodeEndTxnMarker,
  type RecordToWrite,
  type ShareFetchRequest,
  type ShareFetchResponseDraft,
  type ShareAcknowledgeResponseDraft,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import { shareFetchHandler } from '../../../src/api/78-share-fetch.ts';
import { shareAcknowledgeHandler } from '../../../src/api/79-share-acknowledge.ts';
import { ReadAhead } from '../../../src/core/replica/read-ahead.ts';
import { ResponseMemory } from '../../../src/core/net/response-memory.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { Partition } from '../../../src/core/replica/partition.ts';
import type { ReplicaManager } from '../../../src/core/replica/replica-manager.ts';
import type { ClientQuota } from '../../../src/core/security/client-quotas.ts';
import type { ShareGroupConfig } from '../../../src/features/share/share-group-config.ts';
import { resumeDeadLetters } from '../../../src/features/share/dead-letter-reminder.ts';
import { ShareService } from '../../../src/features/share/share-service.ts';
import { ShareStateCharges } from '../../../src/features/share/share-state-charges.ts';
import { contextOf } from '../../api/test-context.ts';
import { imageOfTopics } from '../../test-images.ts';
import { MemoryOffice } from './memory-office.ts';
import { MemoryPersister } from './memory-persister.ts';

export const topicId = 'AAAAAAAAAAAAAAAAAAAAZA';

class ManualTimers implements Timers {
  readonly clock = new ManualClock(1_000);
  readonly #due = new Map<object, { readonly atMs: number; readonly callback: () => void }>();

  setTimer(delayMs: number, callback: () => void): Timer {
    const timer = { cancel: () => void this.#due.delete(timer) };
    this.#due.set(timer, { atMs: this.clock.monotonicMs() + delayMs, callback });
    return timer;
  }

  advance(ms: number): void {
    this.clock.advance(ms);
    for (const [timer, { atMs, callback }] of [...this.#due]) {
      if (atMs <= this.clock.monotonicMs() && this.#due.delete(timer)) callback();
    }
  }
}

export class TestConnection {
  readonly listenerName = 'PLAINTEXT';
  owner = 'alice';
  isClosed = false;
  readonly #listeners = new Set<() => void>();

  addCloseListener(listener: () => void): void {
    this.#listeners.add(listener);
  }

  removeCloseListener(listener: () => void): void {
    this.#listeners.delete(listener);
  }

  close(): void {
    this.isClosed = true;
    for (const listener of [...this.#listeners]) listener();
  }
}

export class ShareBroker {
  readonly timers = new ManualTimers();
  readonly persister = new MemoryPersister();
  readonly config = {
    recordLockDurationMs: 30_000,
    deliveryCountLimit: 5,
    partitionMaxRecordLocks: 2_000,
    isRenewEnabled: true,
    isPaused: false,
    isOrdered: false,
    deliverySpacingMs: 0,
    longestBackoffMs: 86_400_000,
    releaseBackoffMode: 'off',
    releaseBackoffMs: 0,
    releaseBackoffMaxMs: 0,
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_uncommitted',
    deadLetterTopic: null,
    copiesDeadLetters: true,
  } as { -readonly [K in keyof ShareGroupConfig]: ShareGroupConfig[K] };
  readonly deadLetters = new MemoryOffice();
  /** The buffers that reads of the log have returned. */
  readonly readBuffers: WeakRef<ArrayBufferLike>[] = [];
  maxBatchesPerRead = Infinity;
  readonly image: ReturnType<typeof imageOfTopics>;
  readonly services: BrokerServices;
  readonly #batches: { readonly baseOffset: number; readonly endOffset: number; readonly bytes: Uint8Array }[] = [];
  readonly #log = {
    logStartOffset: 0,
    logEndOffset: 0,
    lastStableOffset: (end: number) => end,
    isCached: () => true,
    read: this.#read.bind(this),
  };
  readonly #replica: Partition;

  constructor(maxSessions = 10, maxStateBytes = 32 << 20) {
    const { timers, persister } = this;
    const { clock } = timers;
    const host = { clock, onCorrupt: () => undefined, onStorageFailure: () => undefined };
    const state = { leader: 1, leaderEpoch: 0, partitionEpoch: 0, replicas: [1], isr: [1] };
    const desired = { state, isRecovering: false, isLost: false, isOnlyCandidate: false, directoryId: null };
    this.#replica = new Partition({ topicName: 'jobs', topicId, partition: 0 }, desired, host);
    this.#replica.open(this.#log as unknown as PartitionLog, 0);
    this.lead(0);
    const image = imageOfTopics([
      { name: 'jobs', topicId, partitions: 1, replicas: [1] },
      { name: 'dlq.jobs', topicId: 'AAAAAAAAAAAAAAAAAAAAZQ', partitions: 1, replicas: [1] },
    ]);
    this.image = image;
    image.replay({ type: 'featureLevel', name: 'share.version', featureLevel: 2 });
    const replicas = { getById: () => this.#replica } as unknown as ReplicaManager;
    const common = { clock, timers, image: () => image, replicas };
    const limits = new Limits({ clock });
    const shares = new ShareService({
      ...common,
      persister,
      configOf: () => this.config,
      deadLetters: this.deadLetters.office,
      charges: new ShareStateCharges({ ledger: new Ledger(maxStateBytes), clock, onExhausted: () => undefined }),
      onWaitingFull: () => undefined,
      maxSessions: () => maxSessions,
      searches: { run: (_client, search) => search(Infinity) },
      sessionMemory: limits.ledgerOf('shareSessionMemory'),
      pendingDeadLetters: () => persister.pendingDeadLetters(),
      positions: () => [],
      uninitialized: () => [],
    });
    this.deadLetters.onReminder = (request) => resumeDeadLetters(shares.partitions, request);
    const services: unknown = {
      ...common,
      nodeId: 1,
      limits,
      features: {
        shares,
        usage: { onRead: () => {}, whileWaiting: (_context: unknown, _partitions: unknown, response: unknown) => response },
      },
      lifecycle: { isOutOfTouch: false },
      responseMemory: new ResponseMemory(systemPlatform),
      config: { view: { number: () => 55 << 20 } },
      topicConfigs: { of: () => ({ maxMessageBytes: 1 << 20 }) },
      admission: { limitFetchWait: (maxWaitMs: number) => maxWaitMs },
      readAhead: new ReadAhead(timers),
      traffic: { of: () => ({ fetchRequests: 0, bytesOut: 0 }) },
    };
    this.services = services as BrokerServices;
  }

  /** Becomes the leader in the given epoch, or resigns if it is null. */
  lead(leaderEpoch: number | null): void {
    const log = this.#log;
    const leader = {
      leaderEpoch,
      leaderEpochStartOffset: 0,
      isHighWatermarkReady: true,
      checkEpoch: () => 0,
      get highWatermark() {
        return log.logEndOffset;
      },
    } as unknown as PartitionLeader;
    this.#replica.changeRole(leaderEpoch === null ? { kind: 'none' } : { kind: 'leader', leader });
  }

  produce(count: number, headers: RecordToWrite['headers'] = [], key: Uint8Array | null = null): void {
    const baseOffset = this.#log.logEndOffset;
    const records = Array.from({ length: count }, () => ({ key, value: new Uint8Array(10), headers }));
    const endOffset = baseOffset + count;
    this.#batches.push({ baseOffset, endOffset, bytes: encodeBatch({ records, baseOffset }) });
    this.#log.logEndOffset = endOffset;
    this.#replica.notifyHighWatermark();
  }

  /** Appends a transaction marker, which is never delivered. */
  commit(): void {
    const baseOffset = this.#log.logEndOffset++;
    const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true, timestamp: 0, baseOffset };
    this.#batches.push({ baseOffset, endOffset: baseOffset + 1, bytes: encodeEndTxnMarker(marker) });
    this.#replica.notifyHighWatermark();
  }

  #read({ fetchOffset, maxOffset }: ReadOptions): object {
    const batches = this.#batches.filter(({ endOffset }) => endOffset > fetchOffset).slice(0, this.maxBatchesPerRead);
    const chunks = batches.map(({ bytes }) => Uint8Array.from(bytes));
    for (const { buffer } of chunks) this.readBuffers.push(new WeakRef(buffer));
    return { kind: 'data', chunks, sizeBytes: chunks.reduce((sum, { length }) => sum + length, 0), nextOffset: maxOffset };
  }

  member(memberId: string, groupId = 'workers'): TestMember {
    return new TestMember(this.services, { groupId, memberId });
  }
}

type Fetched = ShareFetchResponseDraft['responses'][number]['partitions'][number];
type Acknowledgements = ShareFetchRequest['topics'][number]['partitions'][number]['acknowledgementBatches'];

/** A share group member that tracks its session epoch. */
export class TestMember {
  connection = new TestConnection();
  /** The member's client quota. */
  quota: ClientQuota | null = null;
  epoch = 0;
  readonly #services: BrokerServices;
  readonly #names: { readonly groupId: string; readonly memberId: string };

  constructor(services: BrokerServices, names: { readonly groupId: string; readonly memberId: string }) {
    this.#services = services;
    this.#names = names;
  }

  async sendFetch(
    change: Partial<ShareFetchRequest> = {},
    acknowledgements: Acknowledgements = [],
  ): Promise<ShareFetchResponseDraft> {
    const partitions = [{ partitionIndex: 0, acknowledgementBatches: acknowledgements }];
    const request: ShareFetchRequest = {
      keepsLocks: false,
      isolatesCrashes: false,
      isWaitOnly: false,
      ...this.#names,
      shareSessionEpoch: this.epoch,
      maxWaitMs: 0,
      minBytes: 1,
      maxBytes: 1 << 20,
      maxRecords: 10,
      batchSize: 10,
      shareAcquireMode: 1,
      isRenewAck: false,
      topics: [{ topicId, partitions }],
      forgottenTopicsData: [],
      ...change,
    };
    this.epoch++;
    const { connection, quota } = this;
    const context = contextOf(apis.shareFetch.request.versions[1], { connection: connection as never, quota });
    return (await shareFetchHandler.handle(this.#services, request, context)) as ShareFetchResponseDraft;
  }

  async acknowledge(
    acknowledgements: Acknowledgements,
    shareSessionEpoch = this.epoch++,
  ): Promise<ShareAcknowledgeResponseDraft> {
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: acknowledgements }] }];
    const context = contextOf(apis.shareAcknowledge.request.versions[1], { connection: this.connection as never });
    const request = { ...this.#names, shareSessionEpoch, isRenewAck: false, topics };
    return (await shareAcknowledgeHandler.handle(this.#services, request, context)) as ShareAcknowledgeResponseDraft;
  }

  /** Fetches and returns the partition's response, or undefined if the response omits it. */
  async fetch(change: Partial<ShareFetchRequest> = {}, acknowledgements: Acknowledgements = []): Promise<Fetched | undefined> {
    return (await this.sendFetch(change, acknowledgements)).responses[0]?.partitions[0];
  }

  /** Fetches and returns the first and last offset of each acquired range. */
  async take(change: Partial<ShareFetchRequest> = {}, acknowledgements: Acknowledgements = []): Promise<number[][]> {
    const ranges = (await this.fetch(change, acknowledgements))?.acquiredRecords ?? [];
    return ranges.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]);
  }
}
