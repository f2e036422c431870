/**
 * Constructs a node's components, in dependency order, from its open storage. None of them is started here.
 *
 * They refer to each other through `BrokerServices`, `MetadataState`, the node's events, and closures that read this object
 * lazily, after construction is complete.
 */
import { nodeCodecs } from '@jackdaw/codecs';
import type { LogManager } from '@jackdaw/log';
import { sidelineSettings, type MetadataImage } from '@jackdaw/metadata';
import { Dispatcher } from '../api/dispatch/dispatcher.ts';
import { handlers } from '../api/dispatch/handlers.ts';
import { peerServiceOf } from '../api/dispatch/peer-handlers.ts';
import { ProducerIds } from '../api/shared/producer-ids.ts';
import { registerFirstUsers } from '../api/shared/register-first-users.ts';
import { heldWhileLoading } from '../api/dispatch/held-handler.ts';
import { LostPeers } from '../core/peers/lost-peers.ts';
import { ClientWorkarounds } from '../core/workarounds/client-workarounds.ts';
import { findMovedConsumers } from '../core/workarounds/moved-consumers.ts';
import { WorkaroundSwitches } from '../core/workarounds/switches.ts';
import { TopicCreation } from '../api/shared/topic-creation.ts';
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import { AppendQueues } from '../core/append/append-work.ts';
import { ValidationPool } from '../core/append/validation-pool.ts';
import { Appender } from '../core/append/appender.ts';
import { TopicChecks } from '../core/append/topic-checks.ts';
import { TimestampSearches } from '../core/fetch/timestamp-searches.ts';
import { FeatureHost } from '../features/host/feature-host.ts';
import { memoryLimitOf } from '../runtime/platform/platform.ts';
import { ConsoleCore } from '../web/console/console-core.ts';
import { WriteAdmission } from '../core/append/write-admission.ts';
import { PeerContact } from '../core/replica/peer-contact.ts';
import { ReadAhead } from '../core/replica/read-ahead.ts';
import { clientLimits, producerAdmissionOf } from './client-limits.ts';
import { BrokerMetrics } from '../web/observability/metrics.ts';
import { requestObserver } from '../web/observability/request-observer.ts';
import { PeerClient } from '../core/peers/peer-client.ts';
import type { PeerService } from '../core/peers/peer-service.ts';
import { ControllerClient } from '../core/quorum/controller-client.ts';
import { VoterMembership } from '../core/quorum/voter-membership.ts';
import { pingNode } from '../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import { warnAboutGroupAcls } from '../core/security/group-acls.ts';
import { newSecurity } from '../core/security/security-core.ts';
import { DirectoryFailures, directoryStates } from '../core/storage/directory-failures.ts';
import { loadReport } from '../core/storage/load-report.ts';
import { Maintenance } from '../core/storage/maintenance.ts';
import { FirstBatches } from '../core/transactions/first-batches.ts';
import { metricSources } from './metrics/metric-sources.ts';
import type { NodeEnvironment } from './environment.ts';
import { createFeatures } from './features.ts';
import { CpuThrottling } from './health/cpu-throttling.ts';
import { HealthMonitor } from './health/health-monitor.ts';
import { RequestOutcomes } from './health/request-outcomes.ts';
import { Membership } from './membership.ts';
import { MetadataPublisher } from './metadata-publisher.ts';
import type { NodeCore } from './node-core.ts';
import type { LocalRegistration } from './local-registration.ts';
import { PasswordResets } from './password-resets.ts';
import { Ports } from './ports.ts';
import { ReplicaCore } from './replica-core.ts';
import { SicknessWatch } from './sickness-watch.ts';
import { createStartupTopics } from './startup-topics.ts';
import type { NodeStorage } from './storage.ts';
import { WebCore } from '../web/api-port/web-core.ts';
import { audited } from '../api/dispatch/audited-handler.ts';
import type { AuditActor } from '../core/security/audit-entry.ts';
import { denialEntry } from '../core/security/audit-log.ts';
import { recordsDenials } from '../features/audit/api-rules.ts';
import { auditedController, type AuditedController } from '../features/audit/audited-call.ts';

/** Four threads can decompress more than one event loop can append. */
const maxDefaultThreads = 4;
const memoryLimitPerThreadBytes = 512 * 1024 * 1024;

export class NodeParts {
  readonly environment: NodeEnvironment;
  readonly logManager: LogManager;
  readonly registration: LocalRegistration;
  readonly core: NodeCore;
  readonly ports: Ports;
  /** The clients for the active controller and for other brokers. */
  readonly controller: ControllerClient;
  readonly peers: PeerClient;
  readonly replica: ReplicaCore;
  readonly contact: PeerContact;
  readonly sickness: SicknessWatch;
  readonly outcomes: RequestOutcomes;
  readonly throttling: CpuThrottling;
  readonly monitor: HealthMonitor;
  readonly membership: Membership;
  readonly validationPool: ValidationPool;
  readonly services: BrokerServices;
  readonly features: FeatureHost;
  /** Handles requests from other brokers. */
  readonly peerService: PeerService;
  readonly dispatcher: Dispatcher;
  /** Null if the admin server is disabled. */
  readonly metrics: BrokerMetrics | null;
  readonly console: ConsoleCore;
  /** Null if the API port is disabled. */
  readonly web: WebCore | null;
  readonly maintenance: Maintenance;
  readonly passwordResets: PasswordResets;
  /** Null for a node without the controller role. */
  readonly ownVote: VoterMembership | null;
  readonly #directoryFailures: DirectoryFailures;
  readonly #lostPeers: LostPeers;
  #startupTopics: Promise<void> | null = null;

  constructor(environment: NodeEnvironment, storage: NodeStorage) {
    this.environment = environment;
    this.logManager = storage.logManager;
    this.registration = storage.registration;
    this.core = storage.core;
    this.ports = new Ports(environment);
    this.controller = this.#newControllerClient();
    this.peers = this.#newPeerClient();
    this.#lostPeers = new LostPeers(environment.platform.clock, () => this.core.metadata.image);
    this.contact = this.#newPeerContact();
    this.replica = this.#newReplicaCore();
    this.outcomes = this.#newOutcomes();
    this.throttling = new CpuThrottling(environment.platform.cpuLimits, environment.platform.clock);
    this.monitor = new HealthMonitor(this);
    this.sickness = new SicknessWatch({
      environment,
      core: this.core,
      logManager: this.logManager,
      lagMonitor: this.replica.replicas.lagMonitor,
      listeners: this.ports.listeners,
      lifecycle: () => this.membership.lifecycle,
      onWindow: (loopDelayMs) => {
        this.throttling.closeWindow(loopDelayMs);
        this.outcomes.closeWindow(loopDelayMs);
      },
      onDiskFull: (path) => {
        this.features.onDiskFull();
        this.maintenance.onDiskFull(path);
      },
    });
    this.membership = this.#newMembership();
    this.validationPool = newValidationPool(environment);
    this.services = this.#newServices();
    this.features = new FeatureHost(Object.values(this.services.features), this.replica.replicas);
    this.peerService = peerServiceOf(this.services, (error, apiKey) =>
      environment.log.error(error, 'request from another broker failed', { apiKey }),
    );
    this.metrics = this.#newMetrics();
    this.dispatcher = new Dispatcher(
      this.services,
      handlers.map(audited).map(heldWhileLoading),
      requestObserver(environment.log, environment.requests, this.metrics, this.outcomes),
    );
    this.console = this.#newConsole();
    this.web = environment.config.api === null ? null : this.#newWeb();
    this.maintenance = this.#newMaintenance();
    this.passwordResets = new PasswordResets(environment, this.services);
    this.ownVote = environment.config.roles.controller ? this.#newOwnVote() : null;
    this.#directoryFailures = this.#newDirectoryFailures();
    this.#followMetadata();
    this.#listen();
    for (const [directory, cause] of storage.failures) this.#directoryFailures.onFailure(directory, cause);
  }

  /** Subscribes the broker's components to metadata changes. */
  #followMetadata(): void {
    const { services, replica, core, environment } = this;
    const publisher = new MetadataPublisher({
      broker: services,
      incarnationId: environment.incarnationId,
      isrUpdater: replica.isrUpdater,
      handovers: replica.handovers,
      onConfigWarning: (warning) => environment.log.warn({}, warning),
    });
    core.metadata.subscribe((delta, image) => {
      publisher.publish(delta, image);
      environment.security.onMetadata();
      services.configuredUsers.onMetadata();
      this.features.onMetadata(delta);
    });
  }

  #listen(): void {
    const { replica, membership, controller, metrics, console: consoleCore } = this;
    const { config, health, events } = this.environment;
    events.on('durable', (log) => replica.onDurable(log));
    events.on('corrupt', (log) => replica.replicas.reportDamageOf(log));
    events.on('directoryFailed', (directory, cause) => this.#directoryFailures.onFailure(directory, cause));
    events.on('quorumGone', () => membership.lifecycle.onQuorumGone());
    events.on('idTaken', (address) => membership.ownId.onDuplicateReported(address));
    events.on('softState', (state) => {
      controller.onControllerChanged();
      consoleCore.console?.onQuorum(state);
      // A controller-only node is ready as soon as the quorum has a leader.
      if (config.roles.broker || state.leaderId === null) return;
      health.onServing();
      this.services.features.audit.start();
    });
    if (metrics === null) return;
    events.on('synced', (ms) => metrics.fsyncDuration.observe(ms / 1_000));
    events.on('committed', (ms) => metrics.raftCommitDuration.observe(ms / 1_000));
    events.on('partitionFailover', (ms) => metrics.failoverDuration.partition.observe(ms / 1_000));
    events.on('controllerFailover', (ms) => metrics.failoverDuration.controller.observe(ms / 1_000));
  }

  #newOutcomes(): RequestOutcomes {
    const { config, platform, log } = this.environment;
    return new RequestOutcomes({
      nodeId: config.nodeId,
      clock: platform.clock,
      log,
      image: () => this.core.metadata.image,
      limits: this.environment.limits,
      slowMs: () => config.view.number('jackdaw.health.slow.request.ms'),
      waiting: () => this.dispatcher.waitingContexts,
    });
  }

  #newControllerClient(): ControllerClient {
    const { core, logManager } = this;
    const { config, platform } = this.environment;
    return new ControllerClient({
      rpc: platform.rpc,
      timers: platform.scheduler,
      clock: platform.clock,
      nodeId: config.nodeId,
      clusterId: () => logManager.clusterId,
      brokerEpoch: () => this.membership.lifecycle.brokerEpoch,
      controllerId: () => core.quorum.softState.leaderId,
      voterAddresses: core.members.addresses,
      onBroken: () => this.membership.lifecycle.heartbeatSoon(),
      local: (call) => core.controllerService.handleCall(call),
    });
  }

  #newPeerClient(): PeerClient {
    const { core, logManager } = this;
    const { config, platform } = this.environment;
    return new PeerClient({
      rpc: platform.rpc,
      timers: platform.scheduler,
      nodeId: config.nodeId,
      clusterId: () => logManager.clusterId,
      addressOf: (id) => rpcAddressOf(core.metadata.image, id, config.controllerListener.name),
      local: (apiKey, apiVersion, payload) => this.peerService.handle(apiKey, apiVersion, payload),
    });
  }

  #newPeerContact(): PeerContact {
    const { core, logManager } = this;
    const { config, platform, log } = this.environment;
    return new PeerContact({
      nodeId: config.nodeId,
      clusterId: logManager.clusterId,
      clock: platform.clock,
      timers: platform.scheduler,
      rpc: platform.rpc,
      voterIds: () => core.members.voterIds,
      addressOf: (id) => rpcAddressOf(core.metadata.image, id, config.controllerListener.name) ?? core.members.addresses.get(id),
      quorum: () => core.quorum.status,
      quorumQuietMs: () => core.quorum.quietMs,
      lifecycle: () => this.membership.lifecycle,
      maxHoldMs: () => {
        const { isAutomatic, silenceVerdictMs } = sidelineSettings(config.view);
        return isAutomatic ? silenceVerdictMs : this.membership.lifecycle.sessionTimeoutMs;
      },
      onLost: () => log.warnRateLimited({}, 'no follower or voter responds: writes with acks=1 wait, or are retried elsewhere'),
      onRegained: (durationMs) => log.warnRateLimited({ durationMs: Math.round(durationMs) }, 'writes with acks=1 have resumed'),
    });
  }

  #newReplicaCore(): ReplicaCore {
    const { core, logManager, controller, peers } = this;
    const { config, platform, log, traffic, requests } = this.environment;
    return new ReplicaCore({
      onLeaderLost: (leaderId) => this.#lostPeers.onStreamEnd(leaderId),
      config,
      platform,
      limits: this.environment.limits,
      log,
      logManager,
      traffic,
      controller,
      peers,
      codecs: nodeCodecs,
      clusterId: logManager.clusterId,
      image: () => core.metadata.image,
      brokerEpoch: () => this.membership.lifecycle.brokerEpoch,
      mayAppend: () => this.membership.lifecycle.writeRejectionReason === null,
      recentPauseMs: () => this.sickness.recentPauseMs,
      onFollowerResponse: () => this.contact.onResponse(),
      onNews: () => this.membership.lifecycle.reportNow(),
      nextProducerId: () => this.services.producerIds.next(),
      createTopic: (name) => this.services.topicCreation.create([name]),
      produceP99: () => requests.produce.p99(),
      onRole: (partition) => this.features.onRole(partition),
    });
  }

  #newMembership(): Membership {
    const { core, controller, logManager, registration, replica, ports } = this;
    const { config, platform, health, log, incarnationId, requests, events } = this.environment;
    return new Membership({
      config,
      platform,
      core,
      controller,
      health,
      log,
      incarnationId,
      clusterId: logManager.clusterId,
      registration: () => registration.request(ports.bound),
      load: (withSizes) => loadReport({ broker: this.services, fs: platform.fs, produceLatency: requests.produce }, withSizes),
      directories: () => directoryStates(config, logManager),
      sickness: this.sickness,
      recovery: {
        flags: () => registration.recoveryFlags(replica.replicas.hasRecreatedLogs),
        hasJustRestarted: () => registration.hasJustRestarted,
      },
      uncommittedTails: () => replica.tails.report,
      busyPartitions: () => replica.replicas.busy.takeReport(),
      logPosition: ({ topicId, partition }) => replica.replicas.logPosition(topicId, partition),
      onRegistered: (brokerEpoch) => {
        registration.onRegistered(brokerEpoch);
        replica.replication.onBrokerEpoch();
        log.info({ brokerEpoch }, 'registered');
      },
      onUnfenced: () => this.#onUnfenced(),
      onFatal: (error) => void events.emit('fatal', error),
    });
  }

  #newServices(): BrokerServices {
    const { core, logManager, controller, peers, replica, membership, environment } = this;
    const { config, platform, incarnationId, timers, traffic, loggers, log } = environment;
    const { clock, scheduler } = platform;
    const { replicas, topicConfigs, coordinators } = replica;
    const { groups, transactions } = coordinators;
    const { lifecycle } = membership;
    const services = (): BrokerServices => this.services;
    const image = (): MetadataImage => core.metadata.image;
    const security = this.#newSecurity(services);
    const producerIds = new ProducerIds(services);
    const controllerAs = (actor: AuditActor): AuditedController => auditedController(this.services, actor);
    const expectedBrokers = (): number => core.expectedBrokers.count();
    const topicCreation = new TopicCreation(
      services,
      expectedBrokers,
      (topic, reason) => {
        this.outcomes.onInternalTopicRejected(topic, reason);
        log.warnRateLimited(
          { topic },
          `failed to create the internal topic ${topic}, which groups or transactions need: ${reason}`,
        );
      },
      controllerAs,
    );
    const appendQueues = new AppendQueues(platform);
    const workarounds = this.#newWorkarounds();
    const features = createFeatures({
      workarounds,
      environment,
      coordinators,
      image,
      expectedBrokers,
      controllerAs,
      whenApplied: (index) => core.metadata.whenApplied(index),
      replicas,
      topicConfigs,
      controller,
      peers,
      producerIds,
      topicCreation,
      traffic,
      access: security.access,
      largeBatches: appendQueues.largeBatches,
      logManager,
      timestampSearches: () => this.services.timestampSearches,
      responseMemory: () => this.services.responseMemory,
      patterns: () => this.services.patterns,
      connections: () => this.ports.listeners.named.flatMap(({ listener }) => [...listener.connections]),
    });
    const shared = {
      config,
      limits: environment.limits,
      clock,
      scheduler,
      timers,
      image,
      replicas,
      topicConfigs,
      groups,
      transactions,
      peers,
      lifecycle,
      traffic,
      producerAdmission: producerAdmissionOf(environment, logManager),
      codecs: nodeCodecs,
      loopLoad: () => platform.loop?.load() ?? null,
      diskProbe: this.environment.diskProbe,
      health: () => this.monitor,
    };
    const checks = new TopicChecks((topicName, topicConfig, origin) =>
      this.features.appendChecks(topicName, topicConfig, origin),
    );
    return {
      ...shared,
      nodeId: config.nodeId,
      incarnationId,
      controller,
      fs: platform.fs,
      logManager,
      loggers,
      audit: environment.audit,
      metadataCursor: () => core.metadata.cursor,
      whenApplied: (index) => core.metadata.whenApplied(index),
      controllerId: () => core.quorum.softState.leaderId ?? -1,
      clusterId: () => logManager.clusterId,
      quorum: core.quorum,
      controllerImage: () => core.controllerDriver.active?.image ?? null,
      reassignmentThrottle: () => ({ bytesPerSecond: replica.pace.heldBytesPerSecond, share: core.balancePace }),
      directoryMoves: replica.directoryMoves,
      shareStates: coordinators.shareStates,
      shareStateClient: coordinators.shareStateClient,
      appender: new Appender(
        {
          ...shared,
          checks,
          firstBatches: new FirstBatches(),
          tails: replica.tails,
          admission: new WriteAdmission({ clock, lifecycle, handovers: replica.handovers, contact: this.contact }),
          validationPool: this.validationPool,
        },
        appendQueues,
      ),
      features,
      restrictions: {
        limitDeletion: (deletion) => this.features.limitDeletion(deletion),
        checkNewPartitions: (topicName) => this.features.checkNewPartitions(topicName),
      },
      ...clientLimits(environment, image),
      readAhead: new ReadAhead(timers, environment.limits.memoryBytes),
      timestampSearches: new TimestampSearches({
        loop: platform,
        largeBatches: appendQueues.largeBatches,
        maxRecordBytes: () => topicConfigs.decompressionCeilingBytes,
      }),
      workarounds,
      lostPeers: this.#lostPeers,
      producerIds,
      topicCreation,
      ...security,
      identityOf: (listener) => environment.security.identityOf(listener),
    };
  }

  #newWorkarounds(): ClientWorkarounds {
    const { config, platform, timers } = this.environment;
    return new ClientWorkarounds({
      switches: new WorkaroundSwitches(() => config.view.list('jackdaw.disabled.client.workarounds')),
      image: () => this.core.metadata.image,
      lostPeers: this.#lostPeers,
      findMovedConsumers: (partitions) =>
        findMovedConsumers({ image: () => this.core.metadata.image, peers: this.peers }, partitions),
      nodeId: config.nodeId,
      clock: platform.clock,
      timers,
      listingMs: () => config.view.number('jackdaw.fenced.broker.listing.ms'),
      connections: () =>
        config.view.boolean('jackdaw.sideline.enable')
          ? this.ports.listeners.named.flatMap(({ listener }) => [...listener.connections])
          : [],
      isUnreachable: async (brokerId, timeoutMs) => {
        const address = rpcAddressOf(this.core.metadata.image, brokerId, config.controllerListener.name);
        const { clusterId } = this.logManager;
        return address !== undefined && (await pingNode(platform.rpc, address, { clusterId, timeoutMs })) === 'failed';
      },
    });
  }

  #newSecurity(services: () => BrokerServices): Omit<ReturnType<typeof newSecurity>, 'publish'> {
    const { core, membership } = this;
    const { config, platform, loggers, timers, log } = this.environment;
    const { publish, ...security } = newSecurity({
      view: config.view,
      clock: platform.clock,
      loggers,
      onDenial: (denial) => {
        if (typeof denial.apiKey === 'string' || !recordsDenials(denial.apiKey))
          this.environment.audit.record(denialEntry(denial));
      },
      image: () => core.metadata.image,
      users: {
        brokerEpoch: () => membership.lifecycle.brokerEpoch,
        register: registerFirstUsers(services),
        timers,
        log,
      },
    });
    core.metadata.subscribe((delta) => {
      publish(delta.access);
      warnAboutGroupAcls(delta.access, config, core.metadata.image, log);
    });
    return security;
  }

  #newMetrics(): BrokerMetrics | null {
    const { services, core, replica, ports } = this;
    const { config, options, platform, health, security } = this.environment;
    if (config.admin === null) return null;
    return new BrokerMetrics({
      sources: metricSources({
        disks: this.environment.disks,
        services,
        features: this.features,
        monitor: this.monitor,
        cleaner: () => this.maintenance.cleaner,
        core,
        replica,
        health,
        dispatcher: () => this.dispatcher,
        listeners: () => ports.listeners.named,
        certificates: () => security.certificates(),
        web: () => this.web?.stats() ?? null,
      }),
      includeProcess: options.includeProcessMetrics ?? true,
      platform,
    });
  }

  #newConsole(): ConsoleCore {
    const { services, core, ports, dispatcher } = this;
    const { platform, requests, security, log } = this.environment;
    return new ConsoleCore({
      services,
      core,
      platform,
      listeners: ports.listeners,
      handler: dispatcher,
      health: this.monitor,
      requests,
      log,
      isClientAsked: security.adminTls?.requiresClientCertificate === true,
    });
  }

  #newWeb(): WebCore {
    const { services, core, ports, console: consoleCore } = this;
    const { platform, security, log } = this.environment;
    return new WebCore({
      services,
      metadata: core.metadata,
      platform,
      listeners: ports.listeners,
      console: consoleCore,
      log,
      tls: security.apiTls,
    });
  }

  #newMaintenance(): Maintenance {
    const { platform, log } = this.environment;
    return new Maintenance({
      timers: platform.scheduler,
      broker: this.services,
      isrUpdater: this.replica.isrUpdater,
      limitExpiry: (replica) => this.features.limitExpiry(replica),
      cleanerEvents: log,
      platform,
      onError: (what, error) => log.error(error, `${what} failed`),
    });
  }

  #newOwnVote(): VoterMembership {
    const { core, controller, services } = this;
    const { config, platform, log } = this.environment;
    return new VoterMembership({
      nodeId: config.nodeId,
      clusterId: services.clusterId,
      controller,
      quorum: core.quorum,
      timers: platform.scheduler,
      endpoint: () => core.endpoint,
      mayJoin: config.view.boolean('controller.quorum.auto.join.enable'),
      onFailure: (what, error) => log.warnRateLimited({ err: error }, `failed to ${what}, will retry`),
    });
  }

  #newDirectoryFailures(): DirectoryFailures {
    const { logManager, replica, membership } = this;
    const { config, timers, log, events } = this.environment;
    return new DirectoryFailures({
      config,
      timers,
      log,
      logManager,
      replicas: replica.replicas,
      lifecycle: membership.lifecycle,
      onFatal: (error) => void events.emit('fatal', error),
    });
  }

  #onUnfenced(): void {
    const { log, options } = this.environment;
    // The metadata is now current, so any partition directory that it does not list is a stray.
    this.replica.replicas
      .onMetadataCurrent()
      .catch((error: unknown) => log.error(error, 'failed to quarantine stray partition directories'));
    this.services.configuredUsers.whenSettled(() => {
      if (options.supervision === undefined) this.#createTopicsAndServe();
      else options.supervision.onJoined(() => this.#createTopicsAndServe());
    });
  }

  #createTopicsAndServe(): void {
    const { config, health, timers, log } = this.environment;
    const topics = config.view.string('jackdaw.create.topics');
    if (topics === null) return this.#serve();
    this.#startupTopics ??= createStartupTopics(topics, {
      create: (topic) => this.services.topicCreation.createAs(topic),
      isStopping: () => health.isStopping,
      timers,
      log,
    });
    void this.#startupTopics.then(() => this.#serve());
  }

  #serve(): void {
    const { lifecycle } = this.membership;
    if (lifecycle.phase !== 'active') return;
    this.ports.listeners.open();
    this.environment.health.onServing();
    this.console.console?.begin();
    this.web?.open();
    this.passwordResets.start();
    this.services.features.audit.start();
    this.environment.log.info({ brokerEpoch: lifecycle.brokerEpoch }, 'unfenced: clients are served');
  }
}

/** Sizes and creates the pool of threads that validate compressed batches. */
function newValidationPool({ config, platform, timers, log }: NodeEnvironment): ValidationPool {
  const configured = config.view.number('jackdaw.validation.threads');
  const affordable = Math.floor(memoryLimitOf(platform) / memoryLimitPerThreadBytes);
  return new ValidationPool({
    clock: platform.clock,
    timers,
    maxThreads: configured >= 0 ? configured : Math.min(maxDefaultThreads, (platform.cores ?? 1) - 1, affordable),
    startWorker: platform.startValidationWorker,
    onFailure: (reason) => log.warn({}, `a validation thread failed, so compressed batches may be slower for a while: ${reason}`),
  });
}
