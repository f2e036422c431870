/**
 * The part of a node that all roles share: the quorum's state machine, storage and transport, and the controller, which becomes
 * active when this node leads the quorum.
 */
import { Prng, type NodeId } from '@jackdaw/base';
import { makeDirectoryDurable, StorageError, type DamagedFile } from '@jackdaw/log';
import { isBelowMinLevel, kraftVersionFeature } from '@jackdaw/metadata';
import type { SoftState } from '@jackdaw/raft';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { addressText, parseAddress } from '../runtime/config/endpoints.ts';
import { pingNode } from '../core/quorum/ping-node.ts';
import { ControllerDriver } from '../core/quorum/controller-driver.ts';
import { describeDivergence } from '../core/quorum/divergence.ts';
import { registrationProblem } from '../core/security/broker-login.ts';
import { ControllerService } from '../core/quorum/controller-service.ts';
import { describeQuorum } from '../core/quorum/describe-quorum.ts';
import { ExpectedBrokers } from '../core/quorum/expected-brokers.ts';
import { MetadataState } from '../core/quorum/metadata-state.ts';
import { MinLevelWatch } from '../core/quorum/min-level-watch.ts';
import {
  describeWaitForMetadata,
  describeWaitForVoters,
  describeWaitToJoin,
  describeWaitToRejoin,
  expectNoEarlierMetadata,
  expectNotJoiner,
  hasRejoined,
  lostMajorityProblem,
  markJoiner,
  otherClusterProblem,
  quorumDirectory,
} from '../core/quorum/missing-metadata.ts';
import { findOlderNodes, OlderNodesError } from '../core/quorum/older-nodes.ts';
import { QuorumDriver } from '../core/quorum/quorum-driver.ts';
import { QuorumMembers } from '../core/quorum/quorum-members.ts';
import { loadProducerIdFloor } from '../core/quorum/producer-id-floor.ts';
import { withReachableHost } from '../core/quorum/reachable-host.ts';
import { RaftStore } from '../core/quorum/raft-store.ts';
import { latestStoredVoters } from '../core/quorum/stored-image.ts';
import { RaftTransport } from '../core/quorum/raft-transport.ts';
import { boundListener } from '../runtime/config/bound-listener.ts';
import { UnreachedVoters } from '../core/quorum/unreached-voters.ts';
import { decodeEndpoints, type VoterEndpoint } from '../runtime/rpc/voter-codec.ts';
import { VoterRequests } from '../core/quorum/voter-requests.ts';
import type { PingResponseMessage, QuorumView } from '../runtime/rpc/messages.ts';
import type { RpcFailure } from '../runtime/rpc/rpc-network.ts';
import { describeUnverifiedLog, LogVerification } from '../core/quorum/log-verification.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import { limitsOf } from '../runtime/platform/broker-limits.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import type { BrokerLog } from '../web/observability/broker-log.ts';
import { readInitialFeatures } from '../core/quorum/initial-features.ts';
import { readFirstUsers } from '../core/security/first-users.ts';
import { scramKeys } from '../core/security/scram-keys.ts';
import { TokenSecrets } from '../core/security/token-secrets.ts';

export interface NodeCoreOptions {
  readonly config: BrokerConfig;
  readonly platform: Platform;
  readonly clusterId: string;
  /** The quorum as reported to this node when it joined. Null if the node already knows the voters. */
  readonly quorumView: QuorumView | null;
  readonly logDirectoryIds: readonly string[];
  /** Whether this node's file system is case-insensitive. The other nodes' file systems are assumed to be the same. */
  readonly ignoresCase: boolean;
  /** Whether this node has any partition logs. */
  readonly hasLogs: boolean;
  readonly incarnationId: string;
  readonly seed: number;
  readonly log: BrokerLog;
  readonly onSoftState: (state: SoftState) => void;
  /** Called with the latency when one of this node's proposals commits. */
  readonly onCommitted: (durationMs: number) => void;
  /** Called with the duration of the gap when this node learns of a new quorum leader after losing the last one. */
  readonly onControllerFailover: (durationMs: number) => void;
  /** Called on the active controller with the time from losing a partition's leader to electing a new one. */
  readonly onPartitionFailover: (durationMs: number) => void;
  /** Called repeatedly while a voter reports that another process, at `address`, has this node's id. */
  readonly onIdTaken: (address: string) => void;
  /** Called when a corrupt file is found in the quorum's database. */
  readonly onDamagedFile?: (damage: DamagedFile) => void;
  readonly onQuorumGone: () => void;
  readonly onFatal: (error: Error) => void;
}

/** Counts the local controller's events since startup, for metrics. */
export interface ControllerCounts {
  newActiveControllers: number;
  timedOutHeartbeats: number;
  metadataErrors: number;
  uncleanLeaderElections: number;
}

/** The timeout for a node to identify itself. */
const introductionTimeoutMs = 2_000;

interface OpenedDatabase {
  readonly store: RaftStore;
  readonly minProducerId: number;
  readonly logVerification: LogVerification;
}

export class NodeCore {
  readonly counts: ControllerCounts = {
    newActiveControllers: 0,
    timedOutHeartbeats: 0,
    metadataErrors: 0,
    uncleanLeaderElections: 0,
  };
  /** The nodes whose link to this one is broken, with the wall-clock time at which it broke. */
  readonly silentPeers = new Map<NodeId, number>();
  readonly metadata = new MetadataState();
  readonly members: QuorumMembers;
  readonly expectedBrokers: ExpectedBrokers;
  readonly quorum: QuorumDriver;
  readonly transport: RaftTransport;
  readonly unreachedVoters: UnreachedVoters;
  readonly controllerDriver: ControllerDriver;
  readonly controllerService: ControllerService;
  readonly #options: NodeCoreOptions;
  readonly #logVerification: LogVerification;
  readonly #minLevelWatch: MinLevelWatch;
  /** The advertised address from the configuration. Null until the port is bound. */
  #endpoint: VoterEndpoint | null = null;
  /** When the last known quorum leader was lost. Null while there is a leader, and before the first one. */
  #leaderLostMs: number | null = null;
  #hadLeader = false;

  private constructor(options: NodeCoreOptions, { store, minProducerId, logVerification }: OpenedDatabase) {
    this.#logVerification = logVerification;
    this.#options = options;
    this.members = this.#createMembers();
    this.expectedBrokers = new ExpectedBrokers({
      config: options.config,
      clock: options.platform.clock,
      image: () => this.metadata.image,
      members: this.members,
      ping: (address) => this.#ping(address),
    });
    const prng = new Prng(options.seed);
    this.controllerDriver = this.#createControllerDriver(prng, minProducerId);
    this.quorum = this.#createQuorum(store, prng);
    this.controllerService = this.#createControllerService();
    this.unreachedVoters = new UnreachedVoters(options.platform.clock, (voter) => {
      const { peer, address, list } = voter;
      options.log.warn(voter, `voter ${peer} of ${list} is not reached at ${address}`);
      if (this.waitForVoters !== null) options.log.warnRateLimited({}, this.waitForVoters);
    });
    this.transport = this.#createTransport();
    this.#minLevelWatch = new MinLevelWatch({
      timers: options.platform.scheduler,
      image: () => this.metadata.image,
      findObstacle: () => this.#findObstacleToRaise(),
      onWaiting: (problem) => options.log.warnRateLimited({}, problem),
    });
    if (this.quorum.voters !== null) this.members.onVoters(this.quorum.voters);
  }

  #createMembers(): QuorumMembers {
    const { config, platform, clusterId } = this.#options;
    return new QuorumMembers({
      nodeId: config.nodeId,
      rpc: platform.rpc,
      timers: platform.scheduler,
      clusterId: () => clusterId,
      configured: config.voters,
      listenerName: config.controllerListener.name,
      bootstrapServers: config.bootstrapServers,
      searchDelayMs: 2 * config.view.number('controller.quorum.election.timeout.ms'),
      onForgotten: (id) => this.unreachedVoters.onReached(id),
    });
  }

  /** The address at which other nodes reach this one, whose host the controller may have chosen. Null before {@link onBound}. */
  get endpoint(): VoterEndpoint | null {
    const { nodeId, controllerListener, fallbackHosts } = this.#options.config;
    const registered = this.metadata.image.brokers.get(nodeId)?.endPoints.find(({ name }) => name === controllerListener.name);
    const host = fallbackHosts.find((one) => one === registered?.host);
    return this.#endpoint === null || host === undefined ? this.#endpoint : { ...this.#endpoint, host };
  }

  onBound(port: number): void {
    const { name, advertised } = boundListener(this.#options.config.controllerListener, port);
    if (advertised !== null) this.#endpoint = { name, ...advertised };
  }

  /**
   * The fraction of its allowed reassignments that the balancer starts, to protect producers. Null unless this is the active
   * controller.
   */
  get balancePace(): number | null {
    return this.controllerDriver.active?.balancePace ?? null;
  }

  #createControllerDriver(prng: Prng, minProducerId: number): ControllerDriver {
    const { config, platform, clusterId, incarnationId, log } = this.#options;
    return new ControllerDriver({
      nodeId: config.nodeId,
      clock: platform.clock,
      scheduler: platform.scheduler,
      random: platform.random,
      prng,
      settings: {
        staticConfig: config.view.layers.staticBroker,
        memoryLimitBytes: limitsOf(config.view, platform).memoryForHeapBytes,
        ignoresCase: this.#options.ignoresCase,
        minProducerId,
        initialFeatures: readInitialFeatures(platform.fs, config.metadataLogDir),
        firstRecords: readFirstUsers(platform.fs, config.metadataLogDir),
        credentials: {
          wallMs: () => platform.clock.wallMs(),
          scramKeys,
          tokenHmac: new TokenSecrets(config.view.string('delegation.token.secret.key')).hmacOf,
        },
      },
      metadata: this.metadata,
      localIncarnationId: config.roles.broker ? incarnationId : null,
      quorum: () => this.quorum,
      clusterId,
      mayRaiseLevel: () => this.#mayRaiseLevel(),
      onActive: (isActive) => this.#onActive(isActive),
      onEvent: (event) => {
        if (event.type === 'broker-fenced' && event.reason === 'session-expired') this.counts.timedOutHeartbeats++;
        if (event.type === 'leader-elected' && event.unclean) this.counts.uncleanLeaderElections++;
        log.onController(event);
      },
      onPartitionFailover: this.#options.onPartitionFailover,
      onError: (error) => {
        this.counts.metadataErrors++;
        log.error(error, 'controller failed');
      },
    });
  }

  /** Stops this node if an earlier release is running, so that one of its nodes can lead the quorum. */
  async #mayRaiseLevel(): Promise<boolean> {
    const obstacle = await this.#findObstacleToRaise();
    if (obstacle !== null) this.#options.onFatal(obstacle);
    return obstacle === null;
  }

  async #findObstacleToRaise(): Promise<OlderNodesError | null> {
    const { config, platform } = this.#options;
    const nodes = await findOlderNodes(platform.rpc, { config, image: this.metadata.image, voters: this.quorum.voters });
    // Another controller may have raised the level during the pings.
    const { image } = this.metadata;
    return nodes.length > 0 && isBelowMinLevel(image) ? new OlderNodesError(image, nodes) : null;
  }

  #createQuorum(store: RaftStore, prng: Prng): QuorumDriver {
    const { config, platform, onCommitted, onFatal } = this.#options;
    return new QuorumDriver({
      nodeId: config.nodeId,
      directoryId: store.directoryId,
      voters: config.voters.map(({ id }) => id),
      isReturning: this.#options.hasLogs || config.mustJoin === true || hasRejoined(platform.fs, config),
      logVerification: this.#logVerification,
      store,
      clock: platform.clock,
      scheduler: platform.scheduler,
      prng,
      electionTimeoutMs: config.view.number('controller.quorum.election.timeout.ms'),
      snapshotBytes: config.view.number('metadata.log.max.record.bytes.between.snapshots'),
      snapshotIntervalMs: config.view.number('metadata.log.max.snapshot.interval.ms'),
      application: this.metadata,
      onSoftState: (state) => this.#onSoftState(state),
      onVoters: (voters) => {
        this.#options.log.info({ voters: [...voters.keys()] }, 'quorum voters changed');
        this.members.onVoters(voters);
      },
      onDiverged: (divergence) => this.#options.log.error(undefined, describeDivergence(divergence), divergence),
      onApplied: () => this.controllerDriver.onApplied(),
      onCommitted,
      onFatal,
    });
  }

  #createControllerService(): ControllerService {
    const { config, platform, clusterId, incarnationId, log } = this.#options;
    return new ControllerService({
      rpc: platform.rpc,
      timers: platform.scheduler,
      nodeId: config.nodeId,
      incarnationId,
      clusterId: () => clusterId,
      driver: this.controllerDriver,
      controllerId: () => this.quorum.softState.leaderId ?? -1,
      describeQuorum: (request) =>
        describeQuorum(request, {
          status: this.quorum.status,
          voters: this.quorum.voters,
          tickMs: this.quorum.tickMs,
          wallMs: platform.clock.wallMs(),
          endpointsOf: (id) => this.#endpointsOf(id),
        }),
      voterRequests: new VoterRequests({
        quorum: () => this.quorum,
        image: () => this.metadata.image,
        clusterId: () => clusterId,
        listenerName: config.controllerListener.name,
        ping: (address) => this.#ping(address),
      }),
      checkRegistration: (request) => registrationProblem(config, request),
      introduction: () => ({
        isController: config.roles.controller,
        isControllerOnly: !config.roles.broker,
        directoryId: this.quorum.status.directoryId,
        logDirectoryIds: [...this.#options.logDirectoryIds],
        quorum: this.#quorumView(),
      }),
      liveBrokers: () =>
        [...this.metadata.image.brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId),
      voterAddresses: () => {
        const { addresses, voterIds } = this.members;
        return new Map([...addresses].filter(([id]) => voterIds.includes(id)));
      },
      followerIds: () => {
        const { voters, observers } = this.quorum.status;
        return [...voters, ...observers].map(({ id }) => id);
      },
      registeredProcess: (id) => {
        const { image } = this.metadata;
        const address = rpcAddressOf(image, id, config.controllerListener.name);
        const registered = image.brokers.get(id);
        if (address === undefined || registered === undefined) return undefined;
        const { incarnationId: ofProcess, brokerEpoch, logDirs } = registered;
        return { address, incarnationId: ofProcess, brokerEpoch, logDirs };
      },
      withReachableHost: (request) =>
        withReachableHost(request, {
          image: this.metadata.image,
          listenerName: config.controllerListener.name,
          machine: config.machine,
          ping: (address) => this.#ping(address),
        }),
      onError: (error, apiKey) => log.error(error, 'controller request failed', { apiKey }),
    });
  }

  /** Returns this node's view of the quorum for other nodes, or null if nothing has been committed yet. */
  #quorumView(): QuorumView | null {
    const { commitIndex, leaderId } = this.quorum.status;
    const { addresses, voterIds } = this.members;
    if (commitIndex === 0) return null;
    const voters = voterIds.map((nodeId) => ({ nodeId, address: addresses.get(nodeId) ?? '' }));
    return { leaderId: leaderId ?? -1, commitIndex, voters: voters.filter(({ address }) => address !== '') };
  }

  #endpointsOf(id: NodeId): readonly VoterEndpoint[] {
    const { name } = this.#options.config.controllerListener;
    const ofVoter = decodeEndpoints(this.quorum.voters?.get(id)?.data ?? null);
    if (ofVoter.length > 0) return ofVoter;
    const address =
      this.members.addresses.get(id) ?? rpcAddressOf(this.metadata.image, id, name) ?? this.transport.reportedAddressOf(id);
    const parsed = address === undefined ? null : parseAddress(address, { minPort: 1 });
    return parsed?.ok === true ? [{ name, ...parsed.value }] : [];
  }

  async #ping(address: string): Promise<PingResponseMessage | RpcFailure> {
    const { platform, clusterId } = this.#options;
    return await pingNode(platform.rpc, address, { clusterId, timeoutMs: introductionTimeoutMs });
  }

  #createTransport(): RaftTransport {
    const { config, platform, clusterId, incarnationId, log } = this.#options;
    return new RaftTransport({
      rpc: platform.rpc,
      timers: platform.scheduler,
      nodeId: config.nodeId,
      ownAddress: () => (this.endpoint === null ? '' : addressText(this.endpoint)),
      incarnationId,
      clusterId: () => clusterId,
      recordedDirectoryOf: (id) => this.quorum.status.voters.find((voter) => voter.id === id)?.directoryId ?? null,
      registeredAt: (id) => rpcAddressOf(this.metadata.image, id, config.controllerListener.name) ?? null,
      onMessage: (message) => {
        this.quorum.step(message);
        if (message.kind === 'preVoteReply' && this.quorum.status.noLeaderReason === 'majorityWiped')
          log.warnRateLimited({}, lostMajorityProblem);
      },
      onReached: (peer, address) => {
        this.silentPeers.delete(peer);
        this.members.onReached(peer, address);
        this.unreachedVoters.onReached(peer);
        this.quorum.onPeerReached(peer);
        if (config.roles.broker) void this.expectedBrokers.learnRoleOf(peer);
      },
      // Only voters are dialed, so this is the only sign that an observer is back.
      onAccepted: (peer) => void this.silentPeers.delete(peer),
      onNotReached: (voter) => {
        const list = this.members.areInLog ? 'the quorum' : 'controller.quorum.voters';
        if (this.members.voterIds.includes(voter.peer)) this.unreachedVoters.onNotReached({ ...voter, list });
      },
      onBroken: (peer, reason) => {
        if (!this.silentPeers.has(peer)) this.silentPeers.set(peer, platform.clock.wallMs());
        log.warnRateLimited({ peer, reason }, `quorum link to node ${peer} broke`);
        this.quorum.onPeerBroken(peer);
      },
      onUnreachable: (peer, connected) => {
        this.quorum.onPeerGone(peer, connected);
        const { voterIds } = this.members;
        if (2 * voterIds.filter((id) => this.transport.isGone(id)).length < voterIds.length) return;
        this.members.onQuorumGone();
        this.quorum.onQuorumGone();
        this.#options.onQuorumGone();
      },
      onRejected: (peer, reason) => {
        log.warnRateLimited({ peer, reason }, `rejected the quorum link from node ${peer}`);
        const { leaderId, commitIndex } = this.quorum.status;
        const isSurvivor = leaderId === null && commitIndex > 0 && this.members.voterIds.includes(peer);
        if (isSurvivor && reason.startsWith('cluster id')) log.warnRateLimited({ peer }, otherClusterProblem);
      },
      onIdTaken: (address) => this.#options.onIdTaken(address),
    });
  }

  /** Opens the quorum's database. Rejects if it is locked or corrupt, or if it is empty and should not be. */
  static async open(options: NodeCoreOptions): Promise<NodeCore> {
    const { fs, openDatabase, random, clock } = options.platform;
    const directory = quorumDirectory(options.config);
    makeDirectoryDurable(fs, directory);
    markJoiner(fs, options.config);
    const database = await openDatabase(directory, options.onDamagedFile, (error) =>
      options.log.warn(
        { directory, err: error },
        "failed to write the sync mark of the quorum's database; further failures are not logged",
      ),
    );
    const withDirectory = (error: unknown): never => {
      // Add the directory to the message, because the store does not know its path.
      if (!(error instanceof StorageError) || error.kind !== 'corrupt') throw error;
      const message = error.message.includes(directory) ? error.message : `${error.message}: ${directory}`;
      throw new StorageError('corrupt', directory, message, error);
    };
    try {
      if (await RaftStore.isUnused(database)) expectNoEarlierMetadata(fs, options.config);
    } catch (error) {
      await database.close();
      withDirectory(error);
    }
    const logVerification = await LogVerification.load(database).catch(withDirectory);
    const floorContext = { hasLogs: options.hasLogs, wallMs: clock.wallMs() };
    const minProducerId = await loadProducerIdFloor(database, floorContext).catch(withDirectory);
    const store = await RaftStore.open(database, random).catch(withDirectory);
    try {
      if (latestStoredVoters(store.storage) === null) expectNotJoiner(fs, options.config);
    } catch (error) {
      await database.close();
      throw error;
    }
    return new NodeCore(options, { store, minProducerId, logVerification });
  }

  /** Explains the wait if this node has yet to regain lost metadata, or if the feature level is too low. Null otherwise. */
  get missingMetadata(): string | null {
    const { hasLogs, config, platform } = this.#options;
    const { voters, lastIndex } = this.quorum.status;
    if (this.#logVerification.isPending) return describeUnverifiedLog(quorumDirectory(config), voters.length);
    if (lastIndex === 0 && hasRejoined(platform.fs, config)) return describeWaitToRejoin(config);
    if (config.mustJoin === true && lastIndex === 0) return describeWaitToJoin(config);
    return hasLogs && lastIndex === 0 ? describeWaitForMetadata(config) : this.#minLevelWatch.problem;
  }

  /** Explains the wait if this empty node would form a new cluster, but for voters that may have data. Null otherwise. */
  get waitForVoters(): string | null {
    const { awaitedVoters } = this.quorum;
    return awaitedVoters.length === 0 ? null : describeWaitForVoters(awaitedVoters);
  }

  /** The voters that do not count toward a majority, because their disk was replaced and they have not been readmitted yet. */
  get replacedVoterIds(): NodeId[] {
    const { id: ownId, directoryId: ownDirectoryId, voters, peers } = this.quorum.status;
    const recorded = voters.find(({ id }) => id === ownId)?.directoryId ?? ownDirectoryId;
    return [
      ...(recorded === ownDirectoryId ? [] : [ownId]),
      ...peers.filter(({ isCounted, directoryId }) => !isCounted && directoryId !== null).map(({ id }) => id),
      ...[...(this.quorum.voters ?? [])].filter(([, { isVacant }]) => isVacant).map(([id]) => id),
    ];
  }

  start(): void {
    const { missingMetadata } = this;
    if (missingMetadata !== null) this.#options.log.warn({}, missingMetadata);
    this.members.start({ quorum: this.quorum, transport: this.transport, view: this.#options.quorumView });
    this.transport.start();
    this.quorum.start(this.transport);
    this.#minLevelWatch.start();
    this.metadata.subscribe((delta, image) => {
      if (!delta.changedFeatures.has(kraftVersionFeature) || (image.features.get(kraftVersionFeature) ?? 0) < 1) return;
      this.quorum.keepVotersInLog(this.members.endpointsOfConfigured());
    });
  }

  async close(): Promise<void> {
    this.members.close();
    this.#minLevelWatch.close();
    this.controllerDriver.close();
    this.controllerService.close();
    this.transport.close();
    await this.quorum.close();
  }

  #onActive(isActive: boolean): void {
    this.#options.log.info(
      { term: this.quorum.softState.term },
      isActive ? 'became the active controller' : 'no longer the active controller',
    );
    if (!isActive) {
      this.controllerService.dropStreams();
      return;
    }
    this.counts.newActiveControllers++;
    void this.controllerService.onActive();
  }

  #onSoftState(state: SoftState): void {
    this.#options.log.onQuorum(state);
    this.#trackFailover(state.leaderId !== null);
    this.members.onLeader(state.leaderId !== null);
    this.controllerDriver.onSoftState(state);
    this.#options.onSoftState(state);
  }

  #trackFailover(hasLeader: boolean): void {
    const nowMs = this.#options.platform.clock.monotonicMs();
    if (!hasLeader && this.#hadLeader) this.#leaderLostMs ??= nowMs;
    if (hasLeader && this.#leaderLostMs !== null) {
      this.#options.onControllerFailover(nowMs - this.#leaderLostMs);
      this.#leaderLostMs = null;
    }
    this.#hadLeader ||= hasLeader;
  }
}
