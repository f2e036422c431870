/**
 * Creates the schema registry and implements its host interface. It is loaded lazily, because the three schema formats take 15
 * MB of memory.
 */
import type { EventLoop, Limits, NodeId, Offset, Timers } from '@jackdaw/base';
import { unavailable } from '@jackdaw/http';
import { configResourceTypes, schemaContextOf, type MetadataImage } from '@jackdaw/metadata';
import {
  ErrorCode,
  errorName,
  isError,
  promotedFromKey,
  schemasTopic,
  toErrorCode,
  type Codecs,
  type ReadSchemaLogResponseDraft,
} from '@jackdaw/protocol';
import {
  SchemaRegistry,
  type Caller,
  type ReadRecords,
  type RegistryResponse,
  type RegistryHost,
  type RegistryRequest,
  type SchemaWork,
  type WorkResult,
} from '@jackdaw/registry';
import { errorCodes, RegistryError, type RegistryRecord } from '@jackdaw/schemas';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError, type PeerClient } from '../../core/peers/peer-client.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { schemaThreadLimits } from '../../runtime/platform/schema-thread-limits.ts';
import { TaskThread } from '../../runtime/platform/task-thread.ts';
import type { OtherRegistry } from './other-registry.ts';
import { schemaFormats } from './schema-formats.ts';
import type { SchemaTopic } from './schema-topic.ts';
import type { RegistryUser } from './subject-permissions.ts';
import { recordsIn } from './topic-records.ts';
import { toForwarded } from '../../core/security/principal.ts';

export interface BrokerRegistryOptions extends EventLoop {
  readonly nodeId: NodeId;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly codecs: Codecs;
  readonly peers: PeerClient;
  readonly topic: SchemaTopic;
  readonly others: OtherRegistry;
  readonly limits: Limits;
  /** Registers the function that stops the registry's worker thread. */
  readonly onClose: (close: () => void) => void;
  /** Returns the user behind a caller, for forwarded requests. */
  readonly userOf: (caller: Caller) => RegistryUser;
  readonly onError: (error: unknown) => void;
}

/** How long a request waits for the topic to have a leader. A failover takes a fraction of a second. */
const leaderTimeoutMs = 10_000;
const retryBackoffMs = 50;
const callTimeoutMs = 30_000;
/**
 * The ids that are left to each registry from which `_schemas` was promoted. That registry may still assign ids to applications
 * that move later, and their schemas must be imported here with the same ids.
 */
const idsPerSourceRegistry = 10_000_000;
const program = new URL('../../../schema-thread.cjs', import.meta.url);

export function newRegistry(options: BrokerRegistryOptions): SchemaRegistry {
  return new SchemaRegistry(new BrokerRegistryHost(options), schemaFormats);
}

class BrokerRegistryHost implements RegistryHost {
  readonly clock: EventLoop['clock'];
  readonly scheduler: EventLoop['scheduler'];
  readonly timers: Timers;
  readonly limits: Limits;
  readonly #options: BrokerRegistryOptions;
  readonly #thread: TaskThread<SchemaWork, WorkResult>;
  /** The id of the topic that the registry has read, or null if there is none. */
  #topicId: string | null = null;

  constructor(options: BrokerRegistryOptions) {
    this.#options = options;
    this.limits = options.limits;
    this.clock = options.clock;
    this.scheduler = options.scheduler;
    this.timers = options.timers;
    this.#thread = new TaskThread({
      clock: options.clock,
      timers: options.timers,
      program,
      isIsolated: true,
      ...schemaThreadLimits(options.limits),
      tooLong: () =>
        new RegistryError(
          errorCodes.timeout,
          `Processing the schema timed out. ${this.limits.explain('schemaWorkTime', this.limits.valueOf('schemaWorkTime'))}`,
        ),
      failed: ({ message }) => new RegistryError(errorCodes.store, `Failed to process the schema: ${message}`),
      busy: unavailable,
      stopping: () => new RegistryError(errorCodes.store, 'The broker is stopping'),
    });
    options.onClose(() => this.#thread.close());
  }

  work(work: SchemaWork, caller: Caller | null): Promise<WorkResult> {
    return this.#thread.run(work, caller?.owner ?? 'schema validation');
  }

  leadership(): 'here' | 'elsewhere' | null {
    const { topic, nodeId } = this.#options;
    return topic.leaderId < 0 ? null : topic.leaderId === nodeId ? 'here' : 'elsewhere';
  }

  async read(from: Offset): Promise<ReadRecords | null> {
    const deadlineMs = this.#deadline();
    for (;;) {
      const read = await this.#readOnce(from);
      if (!isError(read)) return read;
      if (this.clock.monotonicMs() >= deadlineMs) throw new Error(`its leader is unavailable (${errorName(read)})`);
      await sleep(this.#options.timers, retryBackoffMs);
    }
  }

  append(records: readonly RegistryRecord[], at: Offset): Promise<void> | null {
    return this.#options.topic.append(records, at);
  }

  async prepareWrite(): Promise<void> {
    const { topic, others, timers } = this.#options;
    if (topic.image === null) {
      const reason = await topic.create();
      if (reason !== null) throw new RegistryError(errorCodes.store, `The topic _schemas cannot be created: ${reason}`);
    }
    const deadlineMs = this.#deadline();
    const isReady = async (): Promise<boolean> => {
      if (this.leadership() === 'here') await others.look();
      return this.leadership() === 'elsewhere' || (this.leadership() === 'here' && others.isKnown);
    };
    while (!(await isReady()) && this.clock.monotonicMs() < deadlineMs) await sleep(timers, retryBackoffMs);
  }

  whyReadOnly(): string | null {
    const { topic, others } = this.#options;
    // Only the leader of `_schemas` checks whether another schema registry is writing, so only the leader reports that reason.
    return topic.problem ?? (this.leadership() === 'here' ? others.reason : null);
  }

  firstId(): number {
    const sources = this.#options.image().overridesOf(configResourceTypes.topic, schemasTopic).get(promotedFromKey);
    return 1 + (sources?.split(',').length ?? 0) * idsPerSourceRegistry;
  }

  contextOfTopic(topic: string): string | null {
    return schemaContextOf(this.#options.image().overridesOf(configResourceTypes.topic, topic));
  }

  async forward({ method, url, body }: RegistryRequest, caller: Caller): Promise<RegistryResponse> {
    const { topic, peers, timers, userOf } = this.#options;
    const { principal, address } = userOf(caller);
    const request = {
      method,
      url,
      address,
      ...toForwarded(principal),
      body: body === undefined ? null : Buffer.from(JSON.stringify(body)),
    };
    const deadlineMs = this.#deadline();
    for (;;) {
      const isLate = this.clock.monotonicMs() >= deadlineMs;
      const leader = topic.leaderId;
      if (leader >= 0) {
        try {
          const response = await peers.call(leader, peerApis.forwardToRegistry, { request, timeoutMs: callTimeoutMs });
          const text = Buffer.from(response.text).toString();
          // Return the response, unless it says that the leader has changed and there is time to retry.
          if (isLate || response.status !== 500 || !text.includes(`"error_code":${errorCodes.unknownLeader}`)) {
            return { status: response.status, text };
          }
        } catch (error) {
          if (!(error instanceof PeerError)) throw error;
          // The leader may already have applied the request. Retrying is safe, except for a deletion.
          if (isLate || method === 'DELETE') throw new RegistryError(errorCodes.forwarding, `Broker ${leader}: ${error.message}`);
        }
      }
      if (isLate) throw new RegistryError(errorCodes.unknownLeader, 'Leader not known.');
      await sleep(timers, retryBackoffMs);
    }
  }

  onError(error: unknown): void {
    this.#options.onError(error);
  }

  #deadline(): number {
    return this.clock.monotonicMs() + leaderTimeoutMs;
  }

  /** Returns an error code for a retriable error, or null in the same cases as `RegistryHost.read`. */
  async #readOnce(from: Offset): Promise<ReadRecords | ErrorCode | null> {
    const { image } = this.#options.topic;
    const isSame = image?.id === this.#topicId;
    this.#topicId = image?.id ?? null;
    if (!isSame && from > 0) return null;
    if (image === null) return from > 0 ? null : { records: [], next: 0, isEnd: true };
    const { errorCode, nextOffset, isEnd, records } = await this.#fetchLog(image.id, from);
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return null;
    if (errorCode !== ErrorCode.NONE) return toErrorCode(errorCode);
    const chunks = records instanceof Uint8Array ? [records] : records;
    const read = recordsIn(chunks, from, this.#options.codecs);
    return { records: read.records, next: read.stoppedAt ?? nextOffset, isEnd: isEnd && read.stoppedAt === null };
  }

  async #fetchLog(topicId: string, offset: Offset): Promise<ReadSchemaLogResponseDraft> {
    const { topic, peers, nodeId } = this.#options;
    const leader = topic.leaderId;
    if (leader === nodeId) return topic.read(topicId, offset);
    const noLeader = { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, nextOffset: 0, isEnd: false, records: [] };
    const backlog = await topic.readBacklog(topicId, offset);
    if (backlog !== null) return backlog;
    if (leader < 0) return noLeader;
    try {
      return await peers.call(leader, peerApis.readSchemaLog, { request: { topicId, offset }, timeoutMs: callTimeoutMs });
    } catch (error) {
      if (error instanceof PeerError) return { ...noLeader, errorCode: error.errorCode };
      throw error;
    }
  }
}
