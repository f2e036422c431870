/**
 * Shared test fixtures: readable UUIDs, complete request bodies, and a controller with an in-memory log whose commits the test
 * controls.
 */

import { Prng } from '@jackdaw/base';
import {
  ApiKey,
  type AlterPartitionRequest,
  type BrokerHeartbeatRequest,
  type BrokerHeartbeatResponse,
  type BrokerRegistrationRequest,
  type CreateTopicsRequest,
} from '@jackdaw/protocol';
import { ActiveController, supportedFeatures, type ControllerDecision, type ControllerReply } from '../src/index.ts';
import { decodeRecordBatch, encodeRecordBatch, jackdawVersionFeature, MetadataDelta, MetadataImage } from '../src/index.ts';

/** Returns a valid, readable UUID made from a letter and a number. */
export function testUuid(letter: string, number: number): string {
  return `${letter}${String(number).padStart(20, '0')}A`;
}

export function registrationBody(brokerId: number, fields: Partial<BrokerRegistrationRequest> = {}): BrokerRegistrationRequest {
  return {
    brokerId,
    clusterId: 'cluster',
    incarnationId: testUuid('I', brokerId),
    listeners: [{ name: 'PLAINTEXT', host: `host${brokerId}`, port: 9092, securityProtocol: 0 }],
    features: [...supportedFeatures],
    rack: null,
    machine: null,
    instance: 1,
    isMigratingZkBroker: false,
    logDirs: [testUuid('D', brokerId)],
    previousBrokerEpoch: -1,
    wholeSinceIncarnationIds: [],
    fallbackHosts: [],
    fileSettings: null,
    logDirPaths: [],
    ...fields,
  };
}

export function heartbeatBody(
  brokerId: number,
  brokerEpoch: number,
  fields: Partial<BrokerHeartbeatRequest> = {},
): BrokerHeartbeatRequest {
  return {
    brokerId,
    brokerEpoch,
    currentMetadataOffset: Number.MAX_SAFE_INTEGER,
    wantFence: false,
    wantShutDown: false,
    offlineLogDirs: [],
    cordonedLogDirs: null,
    diskTotalBytes: -1,
    diskFreeBytes: -1,
    produceP99Ms: -1,
    partitionSizes: null,
    recoveryFlags: 0,
    logPositions: [],
    unreachedBrokers: [],
    uncommittedTails: [],
    busyPartitions: [],
    laggingReplicas: [],
    slowestLogDir: '',
    fsyncMs: 0,
    metadataStallMs: 0,
    fullLogDir: '',
    isLowOnSpace: false,
    ...fields,
  };
}

/** Returns the fake HMAC of a delegation token, given its short id, such as `T1`. */
export function testHmac(shortId: string): Uint8Array {
  return Uint8Array.from(`secret of ${shortId}`, (letter) => letter.charCodeAt(0));
}

export type CreatableTopic = CreateTopicsRequest['topics'][number];

export function creatableTopic(name: string, fields: Partial<CreatableTopic> = {}): CreatableTopic {
  return { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [], ...fields };
}

/** Returns an image's contents in a form that `deepEqual` can compare, because its fields are private. */
export function contentsOf(image: MetadataImage): unknown {
  const { appliedIndex, appliedTerm } = image;
  return { appliedIndex, appliedTerm, records: image.toRecords() };
}

export interface TestControllerOptions {
  readonly seed?: number;
  readonly staticConfig?: ReadonlyMap<string, string>;
  readonly initialFeatures?: ReadonlyMap<string, number>;
  readonly maxEntryBytes?: number;
  readonly ignoresCase?: boolean;
  readonly memoryLimitBytes?: number;
}

/** An active controller with a fake clock, and a log whose entries are committed immediately or held back. */
export class TestController {
  readonly committed = new MetadataImage();
  readonly silences = new Map<number, number>();
  nowMs = 0;
  term = 1;
  /** Whether entries are applied to the committed image as soon as they are proposed. */
  isCommitting = true;
  lastDelta = new MetadataDelta();
  controller: ActiveController;
  localIncarnationId: string | null = null;
  /** The principal on whose behalf requests are sent. */
  principal = '';
  readonly #log: { index: number; term: number; payload: Uint8Array }[] = [];
  readonly #options: TestControllerOptions;
  readonly #prng: Prng;
  #lastUuid = 0;

  constructor(options: TestControllerOptions = {}) {
    this.#options = options;
    this.#prng = new Prng(options.seed ?? 1);
    this.controller = this.#newController();
  }

  /** Creates a bootstrapped cluster with these brokers registered and unfenced. */
  static withBrokers(brokerIds: readonly number[], options: TestControllerOptions = {}): TestController {
    const test = new TestController(options);
    test.bootstrap();
    for (const brokerId of brokerIds) test.startBroker(brokerId);
    return test;
  }

  get image(): MetadataImage {
    return this.controller.image;
  }

  get nextIndex(): number {
    return (this.#log.at(-1)?.index ?? 0) + 1;
  }

  bootstrap(): ControllerDecision {
    return this.append(this.controller.bootstrap('cluster', { nowMs: this.nowMs, nextIndex: this.nextIndex }));
  }

  handle(apiKey: number, body: unknown, apiVersion = 99): ControllerReply {
    const { nowMs, nextIndex } = this;
    const steps = this.controller.handleInSteps({ apiKey, apiVersion, body, nowMs, nextIndex, principal: this.principal });
    const parts: ControllerDecision[] = [];
    for (;;) {
      const step = steps.next({ nowMs, nextIndex: this.nextIndex });
      parts.push(this.append(step.value));
      if (step.done === true) return { ...mergeDecisions(parts), response: step.value.response };
    }
  }

  tick(): ControllerDecision {
    const parts: ControllerDecision[] = [];
    do parts.push(this.append(this.controller.tick({ nowMs: this.nowMs, nextIndex: this.nextIndex })));
    while (parts.at(-1)?.isPart === true);
    return mergeDecisions(parts);
  }

  register(brokerId: number, fields: Partial<BrokerRegistrationRequest> = {}): ControllerReply {
    return this.handle(ApiKey.BrokerRegistration, registrationBody(brokerId, fields), 4);
  }

  heartbeat(brokerId: number, fields: Partial<BrokerHeartbeatRequest> = {}): ControllerReply {
    return this.handle(ApiKey.BrokerHeartbeat, heartbeatBody(brokerId, this.epochOf(brokerId), fields), 2);
  }

  /** Has the brokers report an empty log for every election that waits for their log positions, and runs a tick. */
  reportLogs(...brokerIds: readonly number[]): ControllerDecision {
    const empty = { startOffset: 0, endOffset: 0, salvageEndOffset: -1, dueOffset: 0, isRecreated: false, epochs: [] };
    const parts: ControllerDecision[] = [];
    for (const brokerId of brokerIds) {
      let logPositions: BrokerHeartbeatRequest['logPositions'] = [];
      do {
        const reply = this.heartbeat(brokerId, { logPositions });
        parts.push(reply);
        logPositions =
          (reply.response as BrokerHeartbeatResponse).wantsLogPositions?.map(({ topicId, partition }) => {
            return { topicId, partition, leaderEpoch: this.image.partition(topicId, partition)?.leaderEpoch ?? -1, ...empty };
          }) ?? [];
      } while (logPositions.length > 0);
    }
    return mergeDecisions([...parts, this.tick()]);
  }

  startBroker(brokerId: number, fields: Partial<BrokerRegistrationRequest> = {}): void {
    this.register(brokerId, fields);
    this.heartbeat(brokerId);
  }

  createTopic(
    name: string,
    replicas: readonly (readonly number[])[],
    configs: readonly (readonly [string, string])[] = [],
  ): string {
    const topic = creatableTopic(name, {
      numPartitions: -1,
      replicationFactor: -1,
      assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] })),
      configs: configs.map(([key, value]) => ({ name: key, value })),
    });
    this.handle(ApiKey.CreateTopics, { topics: [topic], timeoutMs: 0, validateOnly: false } satisfies CreateTopicsRequest);
    return this.image.topicIdsByName.get(name) ?? '';
  }

  epochOf(brokerId: number): number {
    return this.image.brokers.get(brokerId)?.brokerEpoch ?? -1;
  }

  /** Sends an AlterPartition for `isr`, with the current partition and broker epochs. */
  alterIsr(topicName: string, isr: readonly number[], fields: Partial<AlteredPartition> = {}): ControllerReply {
    const topic = this.image.topicByName(topicName);
    const before = topic?.partitions.get(0);
    const brokerId = before?.leader ?? -1;
    const partition: AlteredPartition = {
      partitionIndex: 0,
      leaderEpoch: before?.leaderEpoch ?? -1,
      newIsr: [],
      newIsrWithEpochs: isr.map((id) => ({ brokerId: id, brokerEpoch: this.epochOf(id) })),
      leaderRecoveryState: 0,
      partitionEpoch: before?.partitionEpoch ?? -1,
      ...fields,
    };
    const topics = [{ topicId: topic?.id ?? '', partitions: [partition] }];
    return this.handle(ApiKey.AlterPartition, { brokerId, brokerEpoch: this.epochOf(brokerId), topics }, 3);
  }

  /** Starts a new controller in the next term from the committed image. Uncommitted entries are lost. */
  failOver(): void {
    this.#log.splice(0, this.#log.length, ...this.#log.filter(({ index }) => index <= this.committed.appliedIndex));
    this.term++;
    this.controller = this.#newController();
  }

  /** Sets the `jackdaw.version` level to simulate an older cluster, and fails over. */
  useLevel(featureLevel: number): void {
    const entries = [encodeRecordBatch([{ type: 'featureLevel', name: jackdawVersionFeature, featureLevel }])];
    this.append({ entries, records: [], events: [] });
    this.failOver();
  }

  commitAll(upTo = this.nextIndex): void {
    this.lastDelta = new MetadataDelta();
    for (const { index, term, payload } of this.#log) {
      if (index <= this.committed.appliedIndex || index > upTo) continue;
      this.committed.applyEntry({ index, term, records: decodeRecordBatch(payload) }, this.lastDelta);
    }
  }

  append<D extends ControllerDecision>(decision: D): D {
    for (const payload of decision.entries) this.#log.push({ index: this.nextIndex, term: this.term, payload });
    if (this.isCommitting) this.commitAll();
    return decision;
  }

  #newController(): ActiveController {
    const { maxEntryBytes, staticConfig = new Map(), ignoresCase = false, memoryLimitBytes = Infinity } = this.#options;
    return new ActiveController({
      image: this.committed,
      term: this.term,
      controllerId: 100,
      settings: {
        staticConfig,
        initialFeatures: this.#options.initialFeatures ?? new Map(),
        ignoresCase,
        memoryLimitBytes,
        credentials: {
          wallMs: () => this.nowMs,
          scramKeys: (mechanism, salted) => ({ storedKey: Uint8Array.of(mechanism, ...salted), serverKey: salted }),
          tokenHmac: staticConfig.has('delegation.token.secret.key') ? (id) => testHmac(id.replace(/^T0*(\d+)A$/, 'T$1')) : null,
        },
      },
      prng: this.#prng,
      newUuid: () => testUuid('T', ++this.#lastUuid),
      silences: () => this.silences,
      localIncarnationId: this.localIncarnationId,
      nowMs: this.nowMs,
      ...(maxEntryBytes === undefined ? {} : { maxEntryBytes }),
    });
  }
}

type AlteredPartition = AlterPartitionRequest['topics'][number]['partitions'][number];

function mergeDecisions(parts: readonly ControllerDecision[]): ControllerDecision {
  return {
    entries: parts.flatMap(({ entries }) => entries),
    records: parts.flatMap(({ records }) => records),
    events: parts.flatMap(({ events }) => events),
  };
}
