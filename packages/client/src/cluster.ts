/**
 * The client's view of one cluster: cached metadata and a pool of broker connections.
 *
 * Metadata is fetched on first use, when it expires, and when a response shows that it is stale. There is one connection per
 * broker and lane. A broker handles a connection's requests in order, so long polls and group joins use separate lanes to avoid
 * blocking other requests.
 */
import { exponentialBackoffMs } from '@jackdaw/base';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { isQuery, type CallGate } from './call-gate.ts';
import { ClusterState } from './cluster-state.ts';
import { Connection, type CallOptions } from './connection.ts';
import { errorText } from './error-texts.ts';
import { ConnectionError, describeError, expectSuccess, isRetriable, KafkaError, TimeoutError } from './errors.ts';
import { overdueAfterMs, whileOverdue, type LeaderWatch } from './leader-watch.ts';
import { findPartition, toMetadata, type ClusterMetadata, type LeaderAndEpoch, type TopicMetadata } from './metadata.ts';
import { formatAddress, resolveOptions, type ClientOptions, type ResolvedOptions } from './options.ts';
import type { Address } from './platform.ts';
import { sleepUnlessAborted } from './sleep.ts';
import { apiNameOf, type AnyApi, type Api } from './wire.ts';

/** The maximum size of the coordinator cache. */
const maxCachedCoordinators = 10_000;
/** The maximum retry backoff, as a multiple of the initial one. */
const backoffLimitFactor = 10;

/** The watch for a request that only its broker can handle, for as long as that broker is in the cluster. */
const fencingOnly: LeaderWatch = { topics: [], hasMoved: () => false };

export interface NodeCallOptions extends CallOptions {
  /** Selects a separate connection for requests that may block. Default "main". */
  readonly lane?: string;
}

export interface LeaderCallOptions extends NodeCallOptions {
  readonly watch: LeaderWatch;
}

export interface RetryOptions {
  /** Names the operation in the timeout message, for example "create topic orders". */
  readonly what: string;
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

export type CoordinatorKind = 'group' | 'transaction';

interface ClusterView {
  readonly of: Cluster;
  readonly gate?: CallGate | undefined;
  readonly nodeIds?: ReadonlySet<number> | undefined;
  readonly isProbing: boolean;
}

export class Cluster {
  readonly options: ResolvedOptions;
  /**
   * The underlying client if this one was created by `gatedBy`, and otherwise this client itself. Use it for work that outlives
   * the gate.
   */
  readonly ungated: Cluster;
  readonly #state: ClusterState;
  readonly #gate: CallGate | undefined;
  readonly #nodeIds: ReadonlySet<number> | undefined;
  readonly #isProbing: boolean;

  private constructor(options: ResolvedOptions, view?: ClusterView) {
    this.options = options;
    this.ungated = view?.of ?? this;
    this.#state = view === undefined ? new ClusterState(options.platform.clock) : view.of.#state;
    this.#gate = view?.gate;
    this.#nodeIds = view?.nodeIds;
    this.#isProbing = view?.isProbing ?? false;
  }

  /** Returns a client that connects on its first request. */
  static create(options: ClientOptions): Cluster {
    return new Cluster(resolveOptions(options));
  }

  /** Connects to a bootstrap server and fetches the broker list. Rejects with ConnectionError if none responds. */
  static async connect(options: ClientOptions): Promise<Cluster> {
    const cluster = Cluster.create(options);
    try {
      await cluster.fetchMetadata([]);
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /** Returns a view that shares this client's connections and caches, and sends its queries through `gate`. */
  gatedBy(gate: CallGate): Cluster {
    return new Cluster(this.options, { of: this.ungated, gate, isProbing: this.#isProbing });
  }

  /** Returns an ungated view that shares this client's connections and caches, but lists and chooses only the given brokers. */
  limitedTo(nodeIds: readonly [number, ...number[]]): Cluster {
    return new Cluster(this.options, { of: this.ungated, nodeIds: new Set(nodeIds), isProbing: this.#isProbing });
  }

  /**
   * Returns a view for lookups that the user did not ask for, and that the caller can do without. If the user may not describe
   * a resource, Jackdaw's brokers still reject the request, but do not audit it as a denied attempt.
   */
  probing(): Cluster {
    return new Cluster(this.options, { of: this.ungated, gate: this.#gate, nodeIds: this.#nodeIds, isProbing: true });
  }

  get brokers(): ReadonlyMap<number, Address & { readonly rack: string | null }> {
    const nodeIds = this.#nodeIds;
    return nodeIds === undefined ? this.#state.brokers : new Map([...this.#state.brokers].filter(([id]) => nodeIds.has(id)));
  }

  get clusterId(): string | null {
    return this.#state.clusterId;
  }

  /** The controller id from Metadata. With KRaft this may be any broker, which then forwards admin requests. */
  get controllerId(): number {
    const { controllerId } = this.#state;
    return controllerId < 0 || this.#nodeIds?.has(controllerId) !== false ? controllerId : ([...this.brokers.keys()][0] ?? -1);
  }

  get isClosed(): boolean {
    return this.#state.isClosed;
  }

  /**
   * Fetches metadata from any broker, or from broker `from`, bypassing the cache. Null selects all topics. Unknown topics are
   * returned with an error code.
   */
  async fetchMetadata(
    topics: readonly string[] | null,
    options: { readonly autoCreate?: boolean; readonly from?: number } = {},
  ): Promise<ClusterMetadata> {
    const draft = {
      topics: topics === null ? null : topics.map((name) => ({ name })),
      allowAutoTopicCreation: options.autoCreate ?? false,
    };
    const { from } = options;
    const body = await (from === undefined ? this.callAny(apis.metadata, draft) : this.callNode(from, apis.metadata, draft));
    expectSuccess(body.errorCode);
    const metadata = toMetadata(body);
    this.#updateMetadata(metadata);
    return metadata;
  }

  /** Returns a topic's metadata, from the cache unless it has expired. Throws KafkaError if the topic does not exist. */
  async topic(name: string, options: { isFresh?: boolean; autoCreate?: boolean } = {}): Promise<TopicMetadata> {
    const cached = options.isFresh === true ? undefined : this.#state.topics.getYoungerThan(this.options.metadataMaxAgeMs, name);
    if (cached !== undefined) return cached;
    let metadata = await this.fetchMetadata([name], { autoCreate: options.autoCreate ?? false });
    // A topic that was just created through the admin broker may not have reached the other brokers.
    const from = metadata.topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ? this.#adminBrokerId() : undefined;
    if (from !== undefined) metadata = await this.fetchMetadata([name], { from });
    const topic = metadata.topics.find((candidate) => candidate.name === name);
    const errorCode = topic === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : topic.errorCode;
    if (topic === undefined || errorCode !== 0) throw new KafkaError(errorCode, `topic "${name}": ${errorText(errorCode)}`);
    return this.#state.topics.get(name) ?? topic;
  }

  /** Returns a topic's cached metadata, even if it has expired. */
  cachedTopic(name: string): TopicMetadata | undefined {
    return this.#state.topics.get(name);
  }

  forgetTopic(name: string): void {
    this.#state.topics.delete(name);
  }

  /** Returns a partition's cached leader, or undefined if the leader or its address is unknown. */
  cachedLeaderOf(topic: string, partition: number): number | undefined {
    const cached = this.#state.topics.get(topic);
    const leader = cached === undefined ? undefined : findPartition(cached, partition)?.leaderId;
    return leader !== undefined && this.#state.brokers.has(leader) ? leader : undefined;
  }

  /** Updates the cache from a response's current-leader hint (KIP-951), if its epoch is newer. */
  learnLeader(topic: string, partition: number, hint: LeaderAndEpoch): void {
    this.#state.topics.learnLeader(topic, partition, hint);
  }

  /** Adds the broker endpoints that accompany leader hints. Those brokers may have joined since the last metadata fetch. */
  learnBrokers(named: readonly (Address & { readonly nodeId: number; readonly rack: string | null })[]): void {
    if (named.length > 0)
      this.#state.brokers = new Map([...this.#state.brokers, ...named.map((broker) => [broker.nodeId, broker] as const)]);
  }

  /** Returns a partition's leader. Throws a retriable KafkaError if it has none. */
  async leaderOf(topic: string, partition: number): Promise<number> {
    const found = findPartition(await this.topic(topic), partition);
    if (found === undefined) {
      this.forgetTopic(topic);
      throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic "${topic}" has no partition ${partition}`);
    }
    if (found.leaderId >= 0 && this.#state.brokers.has(found.leaderId)) return found.leaderId;
    this.forgetTopic(topic);
    throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, `partition ${topic}-${partition} has no leader`);
  }

  /** Returns the broker that accepts controller requests. */
  async controllerNode(): Promise<number> {
    if (!this.#state.brokers.has(this.controllerId)) await this.fetchMetadata([]);
    if (this.#state.brokers.has(this.controllerId)) return this.controllerId;
    throw new KafkaError(ErrorCode.NOT_CONTROLLER, 'the cluster has no controller at the moment');
  }

  /** Returns the coordinator of a group or transactional id, and caches it. */
  async coordinatorOf(kind: CoordinatorKind, key: string): Promise<number> {
    const known = this.#state.coordinators.get(`${kind}/${key}`);
    if (known !== undefined) return known;
    const keyType = kind === 'group' ? 0 : 1;
    const body = await this.callAny(apis.findCoordinator, { key, keyType, coordinatorKeys: [key] });
    const found = body.coordinators[0] ?? body;
    expectSuccess(found.errorCode, found.errorMessage);
    if (!this.#state.brokers.has(found.nodeId)) await this.fetchMetadata([]);
    if (!this.#state.brokers.has(found.nodeId))
      throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, `the coordinator of ${kind} "${key}" is not known yet`);
    if (this.#state.coordinators.size >= maxCachedCoordinators) this.#state.coordinators.clear();
    this.#state.coordinators.set(`${kind}/${key}`, found.nodeId);
    return found.nodeId;
  }

  forgetCoordinator(kind: CoordinatorKind, key: string): void {
    this.#state.coordinators.delete(`${kind}/${key}`);
  }

  /** Sends one request to one broker, without retries. Fails early, like `callLeader`, if the cluster fences that broker. */
  async callNode<Draft, Body>(nodeId: number, api: Api<Draft, Body>, draft: Draft, given: NodeCallOptions = {}): Promise<Body> {
    const options = this.#marked(given);
    if (this.#gate !== undefined && isQuery(api)) {
      return this.#gate(nodeId, (admit) => this.ungated.callNode(nodeId, api, draft, { ...options, admit }));
    }
    return this.#callWatched(nodeId, options.lane, fencingOnly, (connection) => connection.call(api, draft, options));
  }

  /**
   * Sends one request to a partition leader, without retries. While the response is overdue, the client refreshes metadata from
   * other brokers. If the broker has been fenced, or all of the request's partitions have a new leader, it closes the connection,
   * and the request fails with a retriable ConnectionError. As after any disconnect, the request may still have been applied.
   */
  async callLeader<Draft, Body>(nodeId: number, api: Api<Draft, Body>, draft: Draft, given: LeaderCallOptions): Promise<Body> {
    const options = this.#marked(given);
    if (this.#gate !== undefined && isQuery(api)) {
      return this.#gate(nodeId, (admit) => this.ungated.callLeader(nodeId, api, draft, { ...options, admit }));
    }
    return this.#callWatched(nodeId, options.lane, options.watch, (connection) => connection.call(api, draft, options));
  }

  /**
   * Sends one request to the controller or a broker that forwards to it, without retries. Fails early if the controller
   * changes.
   */
  async callController<Draft, Body>(api: Api<Draft, Body>, draft: Draft, options: CallOptions = {}): Promise<Body> {
    const adminId = this.#adminBrokerId();
    if (adminId !== undefined) return this.callNode(adminId, api, draft, { ...options, lane: adminLaneOf(api) });
    const nodeId = await this.controllerNode();
    return this.callLeader(nodeId, api, draft, {
      ...options,
      watch: { topics: [], hasMoved: () => this.controllerId !== nodeId },
    });
  }

  /** Sends one request to any reachable broker. */
  async callAny<Draft, Body>(api: Api<Draft, Body>, draft: Draft, given: NodeCallOptions = {}): Promise<Body> {
    const options = this.#marked(given);
    // Leaders and coordinators are always looked up in rotation, because one broker's metadata can stay stale (A26).
    const adminId = /^(Metadata|FindCoordinator)$/.test(apiNameOf(api)) ? undefined : this.#adminBrokerId();
    if (adminId !== undefined) return this.callNode(adminId, api, draft, { lane: adminLaneOf(api), ...options });
    if (this.#gate !== undefined && isQuery(api)) {
      return this.#gate(null, (admit) => this.ungated.callAny(api, draft, { ...options, admit }));
    }
    return this.#sendToAny((connection) => connection.call(api, draft, options), {
      isReadOnly: isReadOnly(api),
      candidates: this.#candidates(options.lane ?? 'main'),
    });
  }

  /** Returns the open connection to a broker, connecting first if necessary. */
  async connectionTo(nodeId: number, lane = 'main'): Promise<Connection> {
    if (!this.#state.brokers.has(nodeId)) await this.fetchMetadata([]);
    const address = this.#state.brokers.get(nodeId);
    if (address === undefined) throw new ConnectionError(`broker ${nodeId}`, `broker ${nodeId} is not currently in the cluster`);
    return this.#open(`${nodeId}/${lane}`, address);
  }

  /**
   * Renews the SASL session of an idle connection if it is about to expire (KIP-368), so that the connection is not replaced. The
   * caller must be the lane's only user.
   */
  async reauthenticate(nodeId: number, lane: string): Promise<void> {
    const connection = await this.#state.connections.get(`${nodeId}/${lane}`)?.catch(() => undefined);
    if (connection?.isClosed === false && connection.isSessionExpiring) await connection.reauthenticate();
  }

  /** Closes a lane's connections and fails their in-flight requests. */
  closeLane(lane: string): void {
    for (const [key, opening] of this.#state.connections) {
      if (!key.endsWith(`/${lane}`)) continue;
      this.#state.connections.delete(key);
      opening.then(
        (connection) => connection.close(),
        () => undefined,
      );
    }
  }

  /**
   * Retries `attempt` on retriable errors with exponential backoff until the deadline. Metadata is refreshed before each retry,
   * because most such errors mean that it is stale.
   */
  async retrying<T>(attempt: (remainingMs: number) => Promise<T>, options: RetryOptions): Promise<T> {
    const deadlineMs = options.deadlineMs ?? this.options.deadlineMs;
    const startMs = this.#nowMs();
    for (let failures = 0; ; failures++) {
      try {
        return await attempt(Math.max(1, deadlineMs - (this.#nowMs() - startMs)));
      } catch (error) {
        const backoffMs = this.backoffMs(failures);
        if (!isRetriable(error) || this.#state.isClosed || options.signal?.aborted === true) throw error;
        if (this.#nowMs() - startMs + backoffMs > deadlineMs) {
          throw new TimeoutError(`${options.what}: timed out after ${deadlineMs} ms; last error: ${describeError(error)}`, {
            cause: error,
          });
        }
        await sleepUnlessAborted(this.options.platform.scheduler, backoffMs, options.signal);
        await this.#refreshQuietly();
      }
    }
  }

  /** Returns the backoff after this many failures, with up to 20% jitter. */
  backoffMs(failures: number): number {
    const { retryBackoffMs, platform } = this.options;
    const delayMs = exponentialBackoffMs(retryBackoffMs, retryBackoffMs * backoffLimitFactor, failures);
    return delayMs * (1 + platform.random.float() * 0.2);
  }

  async close(): Promise<void> {
    this.#state.isClosed = true;
    this.#state.closing.abort();
    const open = [...this.#state.connections.values()];
    this.#state.connections.clear();
    const results = await Promise.allSettled(open);
    for (const result of results) if (result.status === 'fulfilled') result.value.close();
  }

  #marked<Options extends CallOptions>(options: Options): Options {
    return this.#isProbing ? { ...options, isProbe: true } : options;
  }

  #nowMs(): number {
    return this.options.platform.clock.monotonicMs();
  }

  async #refreshQuietly(): Promise<void> {
    this.#state.coordinators.clear();
    this.#state.topics.clear();
    this.#state.controllerId = -1;
    try {
      await this.fetchMetadata([]);
    } catch (error) {
      // Ignore a retriable failure: the next attempt reports it if it persists.
      if (!isRetriable(error)) throw error;
    }
  }

  #open(key: string, address: Address): Promise<Connection> {
    if (this.#state.isClosed) return Promise.reject(new ConnectionError(formatAddress(address), 'this client has been closed'));
    const existing = this.#state.connections.get(key);
    if (existing !== undefined) return this.#reuse(key, existing, address);
    const opening = Connection.open(address, this.options, this.#state.closing.signal);
    this.#state.connections.set(key, opening);
    opening.catch(() => {
      if (this.#state.connections.get(key) === opening) this.#state.connections.delete(key);
    });
    return opening;
  }

  /** Returns the existing connection if it is still usable and the broker's address is unchanged, and a new one otherwise. */
  async #reuse(key: string, existing: Promise<Connection>, address: Address): Promise<Connection> {
    const connection = await existing;
    if (!connection.isClosed && !connection.isSessionExpiring && connection.address === formatAddress(address)) return connection;
    if (this.#state.connections.get(key) === existing) this.#state.connections.delete(key);
    if (!connection.isClosed && connection.isSessionExpiring) connection.closeWhenIdle();
    else if (!connection.isClosed) connection.close();
    return this.#open(key, address);
  }

  /** Connects to a broker and sends a request. Abandons both once other brokers report that the wait is pointless. */
  #callWatched<T>(
    nodeId: number,
    lane: string | undefined,
    watch: LeaderWatch,
    send: (connection: Connection) => Promise<T>,
  ): Promise<T> {
    const known = this.#state.brokers.get(nodeId);
    const address = known === undefined ? `broker ${nodeId}` : formatAddress(known);
    const opening = this.connectionTo(nodeId, lane);
    return new Promise((resolve, reject) => {
      let abandonedBy: Error | undefined;
      const stop = whileOverdue({
        scheduler: this.options.platform.scheduler,
        firstMs: overdueAfterMs + (watch.maxWaitMs ?? 0),
        check: async (isOver) => {
          this.#state.unresponsive.add(address);
          await this.#refreshWithout(nodeId, watch.topics);
          // If the response arrived during the refresh, the connection stays open for other requests.
          if (isOver() || (this.#state.brokers.has(nodeId) && !watch.hasMoved())) return true;
          const error = new ConnectionError(
            address,
            `the connection to ${address} was closed: broker ${nodeId} did not respond, and has been replaced`,
          );
          abandonedBy = error;
          opening.then(
            (connection) => connection.abort(error),
            () => undefined,
          );
          reject(error);
          return false;
        },
      });
      const call = async (): Promise<T> => {
        try {
          const connection = await opening;
          if (abandonedBy !== undefined) throw abandonedBy;
          return await send(connection);
        } finally {
          stop();
        }
      };
      this.#trackReachability(address, call).then(resolve, reject);
    });
  }

  /**
   * Refreshes metadata from any broker but this one, on a lane that no slow request blocks. Failures are ignored: if no broker
   * responds, the overdue request's own timeout ends the wait.
   */
  #refreshWithout(nodeId: number, topics: readonly string[]): Promise<void> {
    const { overdueRefreshes } = this.#state;
    const key = `${nodeId}/${topics.join()}`;
    const refresh = async (): Promise<void> => {
      const draft = { topics: topics.map((name) => ({ name })), allowAutoTopicCreation: false };
      const candidates = this.#candidates('watch').filter((candidate) => candidate.nodeId !== nodeId);
      if (candidates.length === 0) return;
      const body = await this.#sendToAny((connection) => connection.call(apis.metadata, draft), { isReadOnly: true, candidates });
      expectSuccess(body.errorCode);
      this.#updateMetadata(toMetadata(body));
    };
    const running =
      overdueRefreshes.get(key) ??
      refresh()
        .catch(() => undefined)
        .finally(() => overdueRefreshes.delete(key));
    overdueRefreshes.set(key, running);
    return running;
  }

  /** Runs `call` and records whether the address responded. */
  async #trackReachability<T>(address: string, call: () => Promise<T>): Promise<T> {
    try {
      const result = await call();
      this.#state.unresponsive.delete(address);
      return result;
    } catch (error) {
      if (error instanceof ConnectionError) this.#state.unresponsive.add(address);
      throw error;
    }
  }

  /**
   * Tries the brokers in least-recently-used order, with unresponsive ones last. Rotating matters because a partitioned broker
   * keeps serving stale metadata (A26). A read-only request moves on to the next broker when its response is overdue; a
   * mutating request waits unless its broker is fenced, so that a slow broker does not cause it to be applied twice.
   */
  async #sendToAny<T>(
    ask: (connection: Connection) => Promise<T>,
    { isReadOnly: mayRepeat, candidates }: SendOptions,
  ): Promise<T> {
    if (candidates.length === 0) throw new ConnectionError('every broker', 'the selected brokers have left the cluster');
    const failures: ConnectionError[] = [];
    for (const [i, { key, address, nodeId }] of candidates.entries()) {
      const name = formatAddress(address);
      // The last candidate gets the full request timeout.
      const withTimeout = <R>(response: Promise<R>): Promise<R> =>
        i === candidates.length - 1 ? response : this.#unlessOverdue(response, name);
      try {
        const response = await this.#trackReachability(name, async () => {
          const connection = await withTimeout(this.#open(key, address));
          if (mayRepeat) return withTimeout(ask(connection));
          return nodeId === null ? ask(connection) : this.#callWatched(nodeId, 'main', fencingOnly, ask);
        });
        this.#state.lastUsed.set(name, ++this.#state.requestCount);
        return response;
      } catch (error) {
        if (!(error instanceof ConnectionError) || this.#state.isClosed) throw error;
        failures.push(error);
      }
    }
    const first = failures[0] as ConnectionError;
    if (failures.length === 1) throw first;
    const all = [...new Set(failures.map((failure) => failure.message))].join('; ');
    throw new ConnectionError(first.address, all, { cause: first });
  }

  /** Rejects with ConnectionError if the response is overdue, but leaves the connection open. */
  async #unlessOverdue<T>(response: Promise<T>, address: string): Promise<T> {
    const { scheduler } = this.options.platform;
    return new Promise((resolve, reject) => {
      const onOverdue = (): void =>
        reject(new ConnectionError(address, `${address} did not respond within ${overdueAfterMs} ms`));
      const timer = scheduler.setTimer(overdueAfterMs, onOverdue);
      void response.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  #adminBrokerId(): number | undefined {
    const { adminBrokerId } = this.options;
    return adminBrokerId !== undefined && this.#state.brokers.has(adminBrokerId) ? adminBrokerId : undefined;
  }

  #candidates(lane: string): Candidate[] {
    const candidates = [...this.brokers].map(([nodeId, address]): Candidate => ({
      key: `${nodeId}/${lane}`,
      address,
      nodeId,
    }));
    const known = new Set([...this.#state.brokers.values()].map(formatAddress));
    for (const address of this.#nodeIds === undefined ? this.options.bootstrap : []) {
      const key = `bootstrap:${formatAddress(address)}/${lane}`;
      if (!known.has(formatAddress(address)) && !candidates.some((other) => other.key === key))
        candidates.push({ key, address, nodeId: null });
    }
    const rankOf = (address: string): number => {
      if (this.#state.unresponsive.has(address)) return Number.MAX_SAFE_INTEGER;
      return known.has(address) ? (this.#state.lastUsed.get(address) ?? 0) : Number.MAX_SAFE_INTEGER - 1;
    };
    return candidates.sort((a, b) => rankOf(formatAddress(a.address)) - rankOf(formatAddress(b.address)));
  }

  #updateMetadata(metadata: ClusterMetadata): void {
    if (metadata.brokers.length > 0) this.#state.brokers = new Map(metadata.brokers.map((broker) => [broker.nodeId, broker]));
    if (
      Math.max(this.#state.unresponsive.size, this.#state.lastUsed.size) >
      this.#state.brokers.size + this.options.bootstrap.length
    ) {
      this.#state.unresponsive.clear();
      this.#state.lastUsed.clear();
    }
    this.#state.controllerId = metadata.controllerId;
    this.#state.clusterId = metadata.clusterId;
    for (const topic of metadata.topics) this.#state.topics.remember(topic);
  }
}

interface Candidate {
  /** The key of the connection in the pool. */
  readonly key: string;
  readonly address: Address;
  /** Null for a bootstrap server that is not among the known brokers. */
  readonly nodeId: number | null;
}

interface SendOptions {
  readonly candidates: readonly Candidate[];
  /** True if the request has no side effects and may be sent to several brokers. */
  readonly isReadOnly: boolean;
}

function isReadOnly(api: AnyApi): boolean {
  return /^(ApiVersions|Describe|FindCoordinator|List|Metadata)/.test(apiNameOf(api));
}

/** A request that waits for the controller gets its own connection, so that it does not block queries. */
function adminLaneOf(api: AnyApi): string {
  return isReadOnly(api) && apiNameOf(api) !== 'DescribeQuorum' ? 'main' : 'controller';
}
