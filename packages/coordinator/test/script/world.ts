/**
 * A group shard in an in-memory environment: the log, topics, clock, ids and named clients.
 *
 * The log can hold, commit or reject appends. It outlives the shard, so a coordinator move creates a new shard and replays the
 * committed records. Every event adds a line to `output`.
 */
import type { Limits } from '@jackdaw/base';
import { utf8Decode } from '@jackdaw/base';
import { errorName, type ErrorCode, decodeWhole, encodeBody, offsetCommitValue, type OffsetCommitValue } from '@jackdaw/protocol';
import {
  type AddedPartitionsMode,
  type ConsumerGroupConfig,
  defaultConsumerGroupConfig,
  defaultGroupConfig,
  defaultShareGroupConfig,
  defaultStreamsGroupConfig,
  type CoordinatorRecord,
  type GroupConfig,
  type GroupEvent,
  GroupShard,
  OffsetJumps,
  type Now,
  type RequestContext,
  type ShareGroupConfig,
  type ShareStatePort,
  type StateMemory,
  type StreamsGroupConfig,
  type TopicResolver,
} from '../../src/index.ts';
import type { Consumer } from './consumer.ts';
import { formatEvent, formatRecord } from './format.ts';

interface HeldAppend {
  readonly records: readonly CoordinatorRecord[];
  readonly onResult: (errorCode: ErrorCode) => void;
}

/** A named script client and its view of its membership. */
export interface Client {
  readonly name: string;
  memberId: string;
  generationId: number;
  protocolName: string | null;
  leader: string;
}

export class World {
  config: GroupConfig = { ...defaultGroupConfig };
  addedPartitions: AddedPartitionsMode = 'from-start';
  /** Added to the context of every request. */
  connection: Pick<RequestContext, 'connectedAtMs' | 'connection' | 'isSeek'> = {};
  readonly jumps = new OffsetJumps();
  limits: Limits | undefined;
  memory: StateMemory | undefined;
  readonly topicIds = new Map<string, string>();
  readonly partitionCounts = new Map<string, number>();
  readonly retentionStartsMs = new Map<string, number>();
  readonly clients = new Map<string, Client>();
  /** The KIP-848 clients, by name. */
  readonly consumers = new Map<string, Consumer>();
  consumerConfig: ConsumerGroupConfig = { ...defaultConsumerGroupConfig, assignmentIntervalMs: 0 };
  shareConfig: ShareGroupConfig = { ...defaultShareGroupConfig, assignmentIntervalMs: 0 };
  streamsConfig: StreamsGroupConfig = { ...defaultStreamsGroupConfig, assignmentIntervalMs: 0, initialRebalanceDelayMs: 0 };
  /** By default, the share coordinators never respond. */
  shareStates: ShareStatePort = { initialize: () => undefined, delete: () => undefined };
  topicsVersion = 1;
  /** Committed records in log order. */
  readonly log: CoordinatorRecord[] = [];
  readonly held: HeldAppend[] = [];
  isHolding = false;
  /** If set, every append is rejected immediately with this error. */
  rejectsWith: ErrorCode | null = null;
  showsEvents = false;
  nowMs = 0;
  output: string[] = [];
  #uuids = 0;
  #isSettling = false;
  #shard: GroupShard | null = null;

  get shard(): GroupShard {
    return this.#shard ?? this.start();
  }

  /** A new shard that has loaded the log. */
  start(): GroupShard {
    const shard = this.newShard();
    for (const { key, value } of this.log) shard.replay(key, value);
    shard.onLoaded(this.now());
    return shard;
  }

  /** A new shard that is still loading. */
  newShard(): GroupShard {
    this.#shard = new GroupShard({
      config: this.config,
      addedPartitions: () => this.addedPartitions,
      limits: this.limits,
      memory: this.memory,
      jumps: this.jumps,
      consumerConfigOf: () => this.consumerConfig,
      shareConfigOf: () => this.shareConfig,
      streamsConfigOf: () => this.streamsConfig,
      shareStates: this.shareStates,
      newUuid: () => `u${++this.#uuids}`,
      append: (records, onResult) => this.#append({ records, onResult }),
      topics: this.#topics(),
      onEvent: (event) => this.#onEvent(event),
    });
    return this.#shard;
  }

  /** Changes these fields in every offset record, to get what an earlier release has stored, and loads the log again. */
  rewriteOffsets(fields: Partial<OffsetCommitValue>): void {
    for (const [index, record] of this.log.entries()) {
      const { key, value } = record;
      if (value === null || Buffer.from(key).readInt16BE() !== offsetCommitValue.key) continue;
      const version = Buffer.from(value).readInt16BE();
      const body = { ...decodeWhole(offsetCommitValue, version, value.subarray(2)), ...fields };
      this.log[index] = { ...record, value: Buffer.concat([value.subarray(0, 2), encodeBody(offsetCommitValue, version, body)]) };
    }
    this.start();
  }

  say(line: string): void {
    this.output.push(line);
  }

  now(): Now {
    const wallMs = 1_000_000 + this.nowMs;
    return { nowMs: this.nowMs, wallMs, trustedWallMs: wallMs };
  }

  context(clientId: string, apiVersion: number): RequestContext {
    return { ...this.now(), ...this.connection, clientId, clientHost: '/10.0.0.1', apiVersion };
  }

  client(name: string): Client {
    let client = this.clients.get(name);
    if (client === undefined) {
      client = { name, memberId: '', generationId: -1, protocolName: null, leader: '' };
      this.clients.set(name, client);
    }
    return client;
  }

  /** Advances time, calling `tick` at each deadline as a broker would. */
  advance(deltaMs: number): void {
    const endMs = this.nowMs + deltaMs;
    while (this.nowMs < endMs) {
      this.nowMs = Math.min(endMs, Math.max(this.nowMs + 1, this.shard.nextDeadlineMs()));
      this.shard.tick(this.now());
    }
  }

  /** Simulates a broker stall: time jumps, and then one tick runs. */
  stall(deltaMs: number): void {
    this.nowMs += deltaMs;
    this.shard.tick(this.now());
  }

  /** Completes the oldest `count` held appends with this error code. */
  settle(count: number, errorCode: ErrorCode): void {
    this.shard.passTime(this.now());
    this.#settleHeld(count, errorCode);
    if (!this.isHolding) this.#settleHeld(Infinity, 0);
  }

  /** Queues an append behind the held ones, because a log commits in order. */
  #append(append: HeldAppend): void {
    if (this.rejectsWith !== null) {
      this.#settle(append, this.rejectsWith);
      return;
    }
    this.held.push(append);
    if (!this.isHolding && !this.#isSettling) this.#settleHeld(Infinity, 0);
  }

  /** Completes held appends. Appends that their callbacks submit join the queue and count toward `count`. */
  #settleHeld(count: number, errorCode: ErrorCode): void {
    const wasSettling = this.#isSettling;
    this.#isSettling = true;
    try {
      for (let left = count; left > 0; left--) {
        const append = this.held.shift();
        if (append === undefined) break;
        this.#settle(append, errorCode);
      }
    } finally {
      this.#isSettling = wasSettling;
    }
  }

  #settle({ records, onResult }: HeldAppend, errorCode: ErrorCode): void {
    for (const record of records) {
      if (errorCode === 0) this.log.push(record);
      this.say(`  log ${errorCode === 0 ? 'committed' : `refused ${errorName(errorCode)}`}: ${formatRecord(record)}`);
    }
    onResult(errorCode);
  }

  #onEvent(event: GroupEvent): void {
    if (this.showsEvents || event.kind === 'clock-stalled' || event.kind === 'limit-reached')
      this.say(`  event ${formatEvent(event)}`);
  }

  #nameOf(topicId: string): string | null {
    return [...this.topicIds].find(([, id]) => id === topicId)?.[0] ?? null;
  }

  #topics(): TopicResolver {
    const versionOf = (): number => this.topicsVersion;
    return {
      get version() {
        return versionOf();
      },
      topicIdOf: (name) => this.topicIds.get(name) ?? null,
      topicNameOf: (topicId) => this.#nameOf(topicId),
      hasPartition: (name, partition) => partition >= 0 && partition < (this.partitionCounts.get(name) ?? 0),
      partitionCountOf: (topicId) => this.partitionCounts.get(this.#nameOf(topicId) ?? '') ?? 0,
      racksOf: () => new Set(),
      topicNames: () => this.topicIds.keys(),
      retentionStartMs: (name) => this.retentionStartsMs.get(name) ?? -Infinity,
    };
  }
}

/** Compacts a log to the last value of each key, dropping tombstones. */
export function compacted(log: readonly CoordinatorRecord[]): CoordinatorRecord[] {
  const byKey = new Map<string, CoordinatorRecord>();
  for (const record of log) {
    const key = utf8Decode(record.key);
    byKey.delete(key);
    if (record.value !== null) byKey.set(key, record);
  }
  return [...byKey.values()];
}
