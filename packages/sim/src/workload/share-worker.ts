/**
 * A share group worker (KIP-932). It acquires records and accepts, releases, rejects or ignores them. It may renew its locks or
 * let them expire. Acknowledgements are sent with the next fetch or in a separate request.
 */
import { expectDefined } from '@jackdaw/base';
import { apis, isRetriable, KafkaError, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pick, type WatchedPartition, type WorkloadContext } from './context.ts';
import { shareGroup } from './plan.ts';
import { acknowledgeType, type ShareBook, type Acknowledgement, type WorkerSession } from './share-book.ts';
import type { ShareOrder } from './share-order.ts';

const maxWaitMs = 150;
/** An acknowledgement that takes longer than this may have arrived after the locks expired. */
const maxResponseMs = 400;
const { accept, release, reject, renew } = acknowledgeType;
const lane = 'share';

/** The acknowledgements for consecutive records of one partition. */
interface AcknowledgementRange {
  readonly about: WatchedPartition;
  readonly firstOffset: number;
  readonly types: readonly number[];
}

interface Session extends WorkerSession {
  epoch: number;
  partitions: readonly WatchedPartition[];
}

type Assignment = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

export class ShareWorker {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #book: ShareBook;
  readonly #order: ShareOrder | null;
  readonly #sessions = new Map<number, Session>();
  /** The ids of the assigned topics by name. The cluster's metadata is unavailable while all nodes are down. */
  readonly #topicIds = new Map<string, string>();
  #assigned: readonly WatchedPartition[] = [];
  #memberEpoch = 0;
  #nextBeatMs = 0;
  #isEnding = false;

  constructor(context: WorkloadContext, client: SimClient, book: ShareBook, order: ShareOrder | null) {
    this.#context = context;
    this.#client = client;
    this.#book = book;
    this.#order = order;
    client.process.onDeath(() => {
      for (const session of this.#sessions.values()) book.onBroken(session);
    });
  }

  endSoon(): void {
    this.#isEnding = true;
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    while (!this.#isEnding) await this.#attempt(cluster, () => this.#round(cluster));
    for (const session of [...this.#sessions.values()]) {
      await this.#attempt(cluster, () => this.#acknowledge(cluster, session, { acknowledgements: [], epoch: -1 }));
      this.#forget(session);
    }
    await this.#attempt(cluster, () => this.#sendHeartbeat(cluster, -1));
    await cluster.close();
  }

  get #nowMs(): number {
    return this.#context.cluster.world.loop.nowMs;
  }

  async #attempt(cluster: Cluster, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.recordError(this.#client.name, error, 'work');
      if (isRetriable(error)) {
        cluster.forgetCoordinator('group', shareGroup);
        await cluster.fetchMetadata(this.#context.topics.map(({ name }) => name)).catch(() => undefined);
      }
      await this.#client.sleep(this.#client.prng.between(1, 100));
    }
  }

  async #round(cluster: Cluster): Promise<void> {
    if (this.#nowMs >= this.#nextBeatMs) await this.#heartbeat(cluster);
    if (this.#assigned.length === 0) return this.#client.sleep(50);
    const { topic, partition } = pick(this.#client.prng, this.#assigned);
    const nodeId = await cluster.leaderOf(topic, partition);
    const isThere = await Promise.all(
      this.#assigned.map(async (one) => (await cluster.leaderOf(one.topic, one.partition)) === nodeId),
    );
    const requested = this.#assigned.filter((_, at) => isThere[at]);
    let session = this.#sessions.get(nodeId);
    if (session === undefined) {
      session = { worker: this.#client.name, nodeId, epoch: 0, partitions: [] };
      this.#sessions.set(nodeId, session);
    }
    await this.#work(cluster, session, await this.#fetch(cluster, session, { requested, acknowledgements: [] }));
  }

  // Membership ------------------------------------------------------------------------------------------------------

  async #heartbeat(cluster: Cluster): Promise<void> {
    const response = await this.#sendHeartbeat(cluster, this.#memberEpoch).catch((error: unknown) => {
      if (error instanceof KafkaError && expelled.has(error.code)) this.#memberEpoch = 0;
      throw error;
    });
    this.#memberEpoch = response.memberEpoch;
    this.#nextBeatMs = this.#nowMs + response.heartbeatIntervalMs;
    if (response.assignment !== null) this.#assigned = this.#partitionsOf(response.assignment.topicPartitions);
  }

  async #sendHeartbeat(cluster: Cluster, memberEpoch: number): Promise<HeartbeatResponse> {
    const nodeId = await cluster.coordinatorOf('group', shareGroup);
    const subscribedTopicNames = memberEpoch === 0 ? this.#context.topics.map(({ name }) => name) : null;
    const request = { groupId: shareGroup, memberId: this.#client.name, memberEpoch, subscribedTopicNames };
    const response = await cluster.callNode(nodeId, apis.shareGroupHeartbeat, request);
    if (response.errorCode !== ErrorCode.NONE) throw new KafkaError(response.errorCode, response.errorMessage);
    return response;
  }

  #partitionsOf(assignment: Assignment): WatchedPartition[] {
    const { cluster, partitions } = this.#context;
    return assignment.flatMap(({ topicId, partitions: numbers }) => {
      const name = cluster.image?.topicsById.get(topicId)?.name;
      if (name !== undefined) this.#topicIds.set(name, topicId);
      return partitions.filter(({ topic, partition }) => topic === name && numbers.includes(partition));
    });
  }

  // Records ---------------------------------------------------------------------------------------------------------

  async #fetch(
    cluster: Cluster,
    session: Session,
    {
      requested,
      acknowledgements,
    }: { readonly requested: readonly WatchedPartition[]; readonly acknowledgements: readonly AcknowledgementRange[] },
  ): Promise<AcknowledgementRange[]> {
    const { prng } = this.#client;
    const book = this.#book;
    const sentMs = this.#nowMs;
    const epochs = new Map(requested.map((about) => [about.key, book.servedEpoch(session.nodeId, about)]));
    const added = requested.filter((about) => !session.partitions.includes(about));
    const forgotten = session.partitions.filter((about) => !requested.includes(about));
    for (const about of requested) book.onFetchSent(about);
    this.#giveUp(acknowledgements);
    const limits = { maxWaitMs, minBytes: 1, maxBytes: 1 << 20, maxRecords: prng.between(1, 12), batchSize: prng.between(1, 12) };
    const response = await this.#callInSession(session, sentMs, () =>
      cluster.callNode(
        session.nodeId,
        apis.shareFetch,
        {
          groupId: shareGroup,
          memberId: session.worker,
          shareSessionEpoch: session.epoch,
          ...limits,
          shareAcquireMode: prng.below(2),
          topics: this.#topicsOf(added, acknowledgements),
          forgottenTopicsData: forgotten.map(({ topic, partition }) => ({ topicId: this.#idOf(topic), partitions: [partition] })),
        },
        { lane, timeoutMs: withRetries.requestTimeoutMs },
      ),
    );
    session.partitions = requested;
    for (const about of requested) book.onFetchResponse(about);
    const given: AcknowledgementRange[] = [];
    for (const { about, part } of this.#partsOf(response.responses)) {
      this.#settle(session, { about, errorCode: part.acknowledgeErrorCode, acknowledgements, isSafe: false });
      if (part.errorCode !== ErrorCode.NONE) cluster.forgetTopic(about.topic);
      const before = epochs.get(about.key) ?? -1;
      const leaderEpoch = before === book.servedEpoch(session.nodeId, about) ? before : -1;
      for (const range of part.acquiredRecords) {
        const handedOut = { session, about, ...range, sentMs, lockMs: response.acquisitionLockTimeoutMs, leaderEpoch };
        book.onHandedOut(handedOut);
        this.#order?.onHandedOut(handedOut, part.records ?? new Uint8Array(0));
        const types = Array.from({ length: range.lastOffset - range.firstOffset + 1 }, () => this.#drawType());
        given.push({ about, firstOffset: range.firstOffset, types });
      }
    }
    return given;
  }

  /** Sends a request in a share session. If it fails, the session is discarded. */
  async #callInSession<T extends { readonly errorCode: number; readonly errorMessage: string | null }>(
    session: Session,
    sentMs: number,
    call: () => Promise<T>,
  ): Promise<T> {
    try {
      const response = await call();
      if (response.errorCode !== ErrorCode.NONE) throw new KafkaError(response.errorCode, response.errorMessage);
      session.epoch++;
      this.#book.onSessionAlive(session, sentMs);
      return response;
    } catch (error) {
      this.#forget(session);
      throw error;
    }
  }

  #forget(session: Session): void {
    this.#book.onBroken(session);
    if (this.#sessions.get(session.nodeId) === session) this.#sessions.delete(session.nodeId);
  }

  #drawType(): number {
    const { prng } = this.#client;
    if (this.#context.isDraining || prng.chance(0.7)) return accept;
    return prng.chance(0.6) ? release : reject;
  }

  async #work(cluster: Cluster, session: Session, given: readonly AcknowledgementRange[]): Promise<void> {
    const { prng } = this.#client;
    if (given.length === 0) return;
    const mood = this.#context.isDraining ? 0 : prng.float();
    // Ignore the records, so that their locks expire.
    if (mood > 0.95) return;
    if (mood > 0.4) await this.#client.sleep(prng.between(1, mood > 0.88 ? 1_500 : 150));
    if (mood > 0.8 && prng.chance(0.5)) await this.#renew(cluster, session, given);
    if (prng.chance(0.5)) await this.#acknowledge(cluster, session, { acknowledgements: given, epoch: session.epoch });
    else {
      const next = await this.#fetch(cluster, session, { requested: session.partitions, acknowledgements: given });
      if (next.length > 0) await this.#acknowledge(cluster, session, { acknowledgements: next, epoch: session.epoch });
    }
  }

  async #renew(cluster: Cluster, session: Session, given: readonly AcknowledgementRange[]): Promise<void> {
    const sentMs = this.#nowMs;
    const acknowledgements = given.map((one) => ({ ...one, types: one.types.map(() => renew) }));
    const response = await this.#sendAcknowledgements(cluster, session, { acknowledgements, epoch: session.epoch });
    for (const { about, part } of this.#partsOf(response.responses)) {
      if (part.errorCode !== ErrorCode.NONE) continue;
      const untilMs = sentMs + response.acquisitionLockTimeoutMs;
      for (const { offset } of offsetsOf(acknowledgements, about)) this.#book.onRenewed(session, about, { offset, untilMs });
    }
  }

  async #acknowledge(
    cluster: Cluster,
    session: Session,
    what: { acknowledgements: readonly AcknowledgementRange[]; epoch: number },
  ): Promise<void> {
    const { acknowledgements } = what;
    const epochs = this.#epochsOf(session, acknowledgements);
    const responseDeadlineMs = this.#nowMs + maxResponseMs;
    this.#giveUp(acknowledgements);
    const response = await this.#sendAcknowledgements(cluster, session, what);
    for (const { about, part } of this.#partsOf(response.responses)) {
      const epoch = epochs.get(about.key) ?? -1;
      const isSafe = epoch >= 0 && epoch === this.#book.servedEpoch(session.nodeId, about) && this.#nowMs < responseDeadlineMs;
      this.#settle(session, { about, errorCode: part.errorCode, acknowledgements, isSafe });
    }
  }

  #sendAcknowledgements(
    cluster: Cluster,
    session: Session,
    { acknowledgements, epoch }: { acknowledgements: readonly AcknowledgementRange[]; epoch: number },
  ) {
    const isRenewAck = acknowledgements.some(({ types }) => types.includes(renew));
    const member = { groupId: shareGroup, memberId: session.worker, shareSessionEpoch: epoch, isRenewAck };
    const request = { ...member, topics: this.#topicsOf([], acknowledgements) };
    return this.#callInSession(session, this.#nowMs, () =>
      cluster.callNode(session.nodeId, apis.shareAcknowledge, request, { lane }),
    );
  }

  /**
   * For each partition, returns the leader epoch in which the worker acquired the records being acknowledged. The value is −1
   * if any of the locks is no longer valid, or could expire within `maxResponseMs`, before the broker handles the
   * acknowledgement.
   */
  #epochsOf(session: Session, acknowledgements: readonly AcknowledgementRange[]): ReadonlyMap<string, number> {
    const untilMs = this.#nowMs + maxResponseMs;
    const epochs = new Map<string, number>();
    for (const { about, firstOffset, types } of acknowledgements) {
      const held = types.map((_, at) => this.#book.heldIn(session, about, { offset: firstOffset + at, untilMs }));
      epochs.set(about.key, Math.min(epochs.get(about.key) ?? Infinity, ...held));
    }
    return epochs;
  }

  #giveUp(acknowledgements: readonly AcknowledgementRange[]): void {
    for (const { about } of acknowledgements) {
      for (const acknowledged of offsetsOf(acknowledgements, about)) this.#book.onGivenUp(this.#client.name, about, acknowledged);
    }
  }

  #settle(
    session: Session,
    options: { about: WatchedPartition; errorCode: number; acknowledgements: readonly AcknowledgementRange[]; isSafe: boolean },
  ): void {
    const { about, errorCode, acknowledgements, isSafe } = options;
    const acknowledged = offsetsOf(acknowledgements, about);
    if (isSafe && errorCode === ErrorCode.INVALID_RECORD_STATE) {
      const error = `${about.key}: ${acknowledged.map(({ offset }) => offset).join()} are rejected, which it has`;
      this.#context.recorder.add({ op: 'unexpected', process: session.worker, error });
    }
    if (errorCode !== ErrorCode.NONE) return;
    for (const one of acknowledged) this.#book.onSettled(session.worker, about, one);
  }

  #idOf(name: string): string {
    return expectDefined(this.#topicIds.get(name), 'a worker names only topics that it was assigned');
  }

  #topicsOf(added: readonly WatchedPartition[], acknowledgements: readonly AcknowledgementRange[]) {
    const all = [...new Set([...added, ...acknowledgements.map(({ about }) => about)])];
    return all.map((about) => {
      const batches = acknowledgements
        .filter((one) => one.about === about)
        .toSorted((a, b) => a.firstOffset - b.firstOffset)
        .map(({ firstOffset, types }) => ({
          firstOffset,
          lastOffset: firstOffset + types.length - 1,
          acknowledgeTypes: [...types],
        }));
      return {
        topicId: this.#idOf(about.topic),
        partitions: [{ partitionIndex: about.partition, acknowledgementBatches: batches }],
      };
    });
  }

  #partsOf<T extends { readonly partitionIndex: number }>(
    responses: readonly { readonly topicId: string; readonly partitions: readonly T[] }[],
  ): { about: WatchedPartition; part: T }[] {
    return responses.flatMap(({ topicId, partitions }) =>
      partitions.flatMap((part) => {
        const [about] = this.#partitionsOf([{ topicId, partitions: [part.partitionIndex] }]);
        return about === undefined ? [] : [{ about, part }];
      }),
    );
  }
}

interface HeartbeatResponse {
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  readonly assignment: { readonly topicPartitions: Assignment } | null;
}

const expelled: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

function offsetsOf(acknowledgements: readonly AcknowledgementRange[], about: WatchedPartition): Acknowledgement[] {
  return acknowledgements
    .filter((one) => one.about === about)
    .flatMap(({ firstOffset, types }) => types.map((type, at) => ({ offset: firstOffset + at, type })));
}
