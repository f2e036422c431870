/**
 * Starts a node's components in order, and stops them in reverse order.
 *
 * Startup: log directories (recovery) → quorum database → ports → Raft → registration → catch up and get unfenced → serve
 * clients. Shutdown (F12): send the backlog → transfer leaderships → stop serving → checkpoint the logs and mark them clean →
 * stop the quorum.
 */
import { setRepeating, Slices } from '@jackdaw/base';
import { installNodeRsCrc32c, missingDependencies } from '@jackdaw/codecs';
import { anonymousClientsKey, authorizerKey, loginsSetting, requiredSettingsOf, someNames } from '@jackdaw/metadata';
import { apis, encodeBody, ErrorCode } from '@jackdaw/protocol';
import { maxHandoverMs } from '@jackdaw/replication';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { recurringWarnings } from '../runtime/config/recurring-warnings.ts';
import type { HealthReport } from '../web/observability/admin-server.ts';
import { describeDivergence } from '../core/quorum/divergence.ts';
import { ForeignQuorumCheck } from '../core/quorum/foreign-quorum.ts';
import { generationOf } from '../core/quorum/generation.ts';
import { lostMajorityProblem } from '../core/quorum/missing-metadata.ts';
import { pingNode } from '../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import { lacksBrokerLogin, requiresClientLogin } from '../core/security/broker-login.ts';
import { nameAccess } from '../web/observability/name-access.ts';
import { loneBrokerHandlers } from './broker-login-guard.ts';
import { withCheckedPeers } from '../runtime/rpc/checked-peers.ts';
import { highWatermark } from '../core/storage/maintenance.ts';
import { NodeEnvironment } from './environment.ts';
import { coordinatorClock } from './coordinators.ts';
import { NeedForClients } from './needed-for-clients.ts';
import { ReadinessDelay } from './readiness-delay.ts';
import { memoryWarningsOf } from '../runtime/platform/broker-limits.ts';
import { assembleNode, type NodeParts } from './parts.ts';
import type { PortsOptions } from './ports.ts';
import type { PingRequestMessage } from '../runtime/rpc/messages.ts';
import { withSecondClusterCheck } from './second-cluster-guard.ts';
import { settledNode } from './settled-node.ts';
import { settledReport, withoutTopics, type SettledReport } from './health/settled-report.ts';
import { ShutdownWatch } from './shutdown-watch.ts';
import type { Broker, StartOptions } from './started-broker.ts';
import { openStorage } from './storage.ts';

export type { Broker, StartOptions } from './started-broker.ts';

/** The timeout for a controlled shutdown. After it the broker stops anyway, and the controller soon fences it. */
const controlledShutdownMs = 10_000;
/** How often a slow stop logs what it is waiting for. */
const stopReminderMs = 5_000;
/** Well below the timeout of the Helm chart's readiness probe, which waits for the ping of a dead peer. */
const readinessPingTimeoutMs = 1_000;

/**
 * Starts a node. Rejects with a user-facing message if a directory is locked or belongs to another cluster, a port is in use,
 * or a disk fails.
 */
export async function startBroker(config: BrokerConfig, options: StartOptions = {}): Promise<Broker> {
  installNodeRsCrc32c();
  const environment = new NodeEnvironment(await settledNode(config, options), options);
  const startedMs = environment.platform.clock.monotonicMs();
  environment.log.onConfiguration(options.warnings ?? [], recurringWarnings(environment.config));
  for (const problem of missingDependencies()) environment.log.warn({}, problem);
  const storage = await openStorage(environment).catch((error: unknown) => {
    environment.close();
    throw error;
  });
  const node = new RunningNode(assembleNode(environment, storage));
  try {
    await node.start(startedMs);
  } catch (error) {
    await node.kill();
    throw error;
  }
  return node;
}

class RunningNode implements Broker {
  readonly nodeId: number;
  readonly whenReady: Promise<void>;
  readonly hungDirectories: string[] = [];
  readonly #parts: NodeParts;
  readonly #foreignQuorum: ForeignQuorumCheck;
  #closing: Promise<void> | null = null;
  #failure: Error | null = null;
  #stopStep = 'writing the last audit events';

  constructor(parts: NodeParts) {
    const { config, health, events, platform, log } = parts.environment;
    this.nodeId = config.nodeId;
    this.whenReady = health.whenReady;
    this.#parts = parts;
    this.#foreignQuorum = new ForeignQuorumCheck({
      config,
      rpc: platform.rpc,
      timers: platform.scheduler,
      clusterId: parts.logManager.clusterId,
      voterIds: () => parts.core.members.voterIds,
      generation: () => generationOf(parts.core.quorum.storage.lastIndex()),
      onFound: (error) => log.error(undefined, `${error.message}; ${error.remedy}`),
    });
    events.on('fatal', (error) => this.#onFatal(error));
    events.on('directoryFailed', ({ path }, cause) => {
      // A running broker survives the loss of one of its directories, but a stopping one has failed to flush it.
      if (this.#closing !== null) this.#failure ??= new Error(`log directory ${path} failed`, { cause });
    });
  }

  get clusterId(): string {
    return this.#parts.logManager.clusterId;
  }

  get port(): number {
    return this.#parts.ports.listeners.bound[0]?.port ?? 0;
  }

  get rpcPort(): number {
    return this.#parts.ports.rpcPort;
  }

  get adminPort(): number {
    return this.#parts.ports.adminPort;
  }

  get registryPort(): number {
    return this.#parts.web?.port ?? 0;
  }

  get isVoter(): boolean {
    return this.#parts.core.members.voterIds.includes(this.nodeId);
  }

  get isController(): boolean {
    return this.#parts.core.controllerDriver.isActive;
  }

  get controllerTerm(): number | null {
    return this.#parts.core.controllerDriver.activeTerm;
  }

  get failure(): Error | null {
    return this.#failure;
  }

  get diskStallMs(): number {
    const { disks } = this.#parts.environment;
    return disks.directories.reduce((longestMs, directory) => Math.max(longestMs, disks.stalledMs(directory)), 0);
  }

  /** Opens the ports and joins the cluster. `startedMs` is the monotonic time just before the storage was opened. */
  async start(startedMs: number): Promise<void> {
    const { core, services, ports, web, membership, maintenance, ownVote, environment } = this.#parts;
    const { config, platform, log, options } = environment;
    for (const warning of memoryWarningsOf(environment.limits, config.view)) log.warn({}, warning);
    options.onAssembled?.(services);
    await this.#foreignQuorum.start();
    await ports.open(portsOptions(this.#parts, this.#foreignQuorum));
    await web?.start();
    membership.start(() => {
      core.start();
      ownVote?.start();
    });
    maintenance.start();
    this.#parts.sickness.start();
    log.info(
      {
        clusterId: this.clusterId,
        listeners: ports.listeners.bound.map(({ name, host, port }) => `${name}://${host}:${port}`),
        rpcPort: ports.rpcPort,
        adminPort: ports.adminPort,
        durability: config.durability,
        startMs: Math.round(platform.clock.monotonicMs() - startedMs),
      },
      'broker started, joining the cluster',
    );
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  kill(): Promise<void> {
    this.#closing ??= this.#tearDown(false);
    return this.#closing;
  }

  async #close(): Promise<void> {
    const { core, services, ports, environment } = this.#parts;
    const { config, health, platform, log } = environment;
    health.onStopping(new Error('the broker was stopped before it became ready'));
    const startedMs = platform.clock.monotonicMs();
    const stopMs = (): number => Math.round(platform.clock.monotonicMs() - startedMs);
    const reminder = setRepeating(platform.scheduler, stopReminderMs, () =>
      log.info({ stopMs: stopMs() }, `still stopping: ${this.#stopStep}`),
    );
    try {
      // Drain before the controlled shutdown too, because it may leave the audit topic without a leader.
      const { audit } = services.features;
      await audit.drain();
      if (config.roles.broker && config.view.boolean('controlled.shutdown.enable')) await this.#transferLeaderships(startedMs);
      this.#stopStep = 'leaving the cluster';
      await audit.drain();
      // Transfer quorum leadership, so that the next controller does not have to wait for an election timeout.
      await core.quorum.handOver(config.view.number('controller.quorum.election.timeout.ms'));
      this.#reportRecordsAtRisk();
      this.#stopStep = 'forwarding the last writes of kafkajs producers';
      await services.workarounds.kafkajsSends.drain(() => ports.listeners.stopAccepting());
      await this.#tearDown(true);
    } finally {
      reminder.cancel();
    }
    log.info({ stopMs: stopMs() }, 'broker stopped');
  }

  /** Takes at most `jackdaw.handover.timeout.ms`, whose last seconds are kept for the elections and the handovers. */
  async #transferLeaderships(startedMs: number): Promise<void> {
    const { membership, replica, environment } = this.#parts;
    const { config, platform, log } = environment;
    const deadlineMs = startedMs + config.view.number('jackdaw.handover.timeout.ms');
    this.#stopStep = 'sending acknowledged records to the followers';
    await replica.shutdownDrain.drain(deadlineMs - maxHandoverMs);
    this.#stopStep = 'waiting for the controller to elect new leaders';
    const leftMs = Math.max(maxHandoverMs / 2, deadlineMs - platform.clock.monotonicMs());
    const outcome = await membership.lifecycle.shutDown(Math.min(controlledShutdownMs, leftMs));
    if (outcome === 'notLetGo') log.warn({}, 'controlled shutdown timed out; stopping without transferring partition leadership');
    if (outcome === 'noQuorum') log.info({}, 'at least half of the voters have stopped; skipping controlled shutdown');
    this.#stopStep = 'handing partitions over';
    await replica.handovers.whenFinished(deadlineMs, outcome === 'letGo');
  }

  #reportRecordsAtRisk(): void {
    const { replica, environment } = this.#parts;
    const atRisk = replica.shutdownDrain.recordsAtRisk();
    if (atRisk.length === 0) return;
    const records = atRisk.reduce((sum, [, count]) => sum + count, 0);
    const names = someNames(atRisk.map(([{ name }]) => name));
    environment.log.error(
      undefined,
      `stopping although the followers have not confirmed ${records} records in ${names}; those written with acks=0, or ` +
        'with acks=1 under jackdaw.acks1.mode=leader, may be lost. Check `jackdaw cluster restart-safe` before a stop, ' +
        'or raise jackdaw.handover.timeout.ms',
      { records, partitions: atRisk.length },
    );
  }

  async #tearDown(isClean: boolean): Promise<void> {
    const { core, membership, ownVote, ports, web, logManager, maintenance, metrics, environment } = this.#parts;
    environment.health.onStopping(new Error('the broker was stopped before it became ready'));
    membership.stop();
    this.#parts.sickness.close();
    this.#parts.contact.close();
    this.#parts.clockComparison.close();
    ownVote?.close();
    this.#foreignQuorum.close();
    this.#parts.passwordResets.close();
    // A failed disk may also hang, so leave the cluster first to let the other nodes notice immediately.
    const leaving = isClean ? null : this.#leaveCluster();
    leaving?.catch(() => undefined);
    this.#stopStep = 'closing the client connections';
    await web?.close();
    this.#parts.console.close();
    await ports.closeClients();
    this.#parts.features.close();
    this.#parts.validationPool.close();
    const watch = this.#watchDisks();
    this.#stopStep = 'waiting for retention and compaction to end';
    await watch.untilHung(maintenance.close());
    if (leaving === null) this.#leaveReplication();
    // Let the jobs on the healthy disks finish. Those disks cannot become idle until replication has stopped.
    if (this.hungDirectories.length > 0) await watch.untilStuck(maintenance.close());
    this.#stopStep = 'flushing and closing the logs';
    if (leaving === null) await this.#closeLogs(watch);
    else logManager.abandon();
    this.#stopStep = 'closing the metadata log';
    await watch.untilStuck(leaving ?? core.close());
    await ports.closeRest();
    metrics?.close();
    environment.close();
  }

  #watchDisks(): ShutdownWatch {
    const { logManager, environment } = this.#parts;
    const { config, disks, platform, log } = environment;
    const timeoutMs = config.view.number('jackdaw.shutdown.disk.timeout.ms');
    const onHung = (directory: string): void => {
      this.hungDirectories.push(directory);
      logManager.directories.find(({ path }) => path === directory)?.markHung();
      const fields = { directory, stalledMs: Math.round(disks.stalledMs(directory)) };
      log.error(
        undefined,
        'a disk is hung; stopping without it, and its directory will be recovered at the next startup',
        fields,
      );
    };
    return new ShutdownWatch({ disks, timers: platform.scheduler, timeoutMs, onHung });
  }

  #leaveReplication(): void {
    const { replica, peers, peerService, controller } = this.#parts;
    replica.close();
    peers.close();
    peerService.close();
    controller.close();
  }

  async #leaveCluster(): Promise<void> {
    this.#leaveReplication();
    await this.#parts.core.close();
  }

  /** Marks the logs as cleanly shut down, under the broker epoch that the controller knows (A18). */
  async #closeLogs(watch: ShutdownWatch): Promise<void> {
    const { logManager, services, registration, environment } = this.#parts;
    try {
      await watch.untilStuck(logManager.checkpointHighWatermarks((log) => highWatermark(services, log)));
      await watch.untilStuck(logManager.shutdown({ brokerEpoch: registration.brokerEpoch }));
    } catch (error) {
      environment.log.error(error, 'failed to close the logs cleanly; they will be recovered at the next startup');
      this.#failure ??= new Error('the logs could not be closed', { cause: error });
    }
  }

  /** Stops the node after an unrecoverable error, and notifies the caller that started it. */
  #onFatal(error: Error): void {
    const { membership, environment } = this.#parts;
    const { log, health, options } = environment;
    this.#failure ??= error;
    if (this.#closing !== null) {
      log.error(error, 'fatal error during shutdown');
      this.#parts.replica.shutdownDrain.close();
      // Abort the controlled shutdown, which can no longer complete.
      membership.lifecycle.stop();
      return;
    }
    log.fatal(error, 'fatal error, shutting down');
    health.onStopping(error);
    const killed = this.kill().catch((failure: unknown) => log.error(failure, 'failed to shut down cleanly'));
    void killed.finally(() => options.onFatal?.(error));
  }
}

function portsOptions(parts: NodeParts, foreignQuorum: ForeignQuorumCheck): PortsOptions {
  const { core, replica, services, dispatcher, peerService, metrics, console: consoleCore, environment } = parts;
  const { security, health, config, platform } = environment;
  const isReady = (): HealthReport => {
    const { divergence } = core.quorum;
    if (divergence !== null) return { isOk: false, reasons: [describeDivergence(divergence)] };
    if (foreignQuorum.problem !== null) return { isOk: false, reasons: [foreignQuorum.problem] };
    const report = health.ready(core.unreachedVoters.named, services.logManager.failed, parts.features.warnings());
    const missingMetadata = core.missingMetadata ?? core.waitForVoters;
    if (!report.isOk && core.quorum.status.noLeaderReason === 'majorityWiped') {
      return { ...report, reasons: [lostMajorityProblem, ...report.reasons] };
    }
    return missingMetadata === null ? report : { ...report, isOk: false, reasons: [missingMetadata, ...report.reasons] };
  };
  const isSettled = async (): Promise<SettledReport> => {
    const ready = isReady();
    if (!ready.isOk) return { ...withoutTopics(ready), isCaughtUp: false };
    const survey = await parts.monitor.survey();
    const input = {
      survey,
      unreachedVoterIds: core.unreachedVoters.named.map(({ peer }) => peer),
      nodeId: config.nodeId,
      ready: isReady(),
      image: core.metadata.image,
      voterIds: core.members.voterIds,
      replacedVoterIds: core.replacedVoterIds,
      minIsrOf: (topicName: string) => services.topicConfigs.of(topicName).minInsyncReplicas,
      unreachedBy: parts.membership.lifecycle.unreachedBy,
    };
    return settledReport(input, new Slices('GET /health/settled', platform, { isPeriodic: true }));
  };
  const settling = new ReadinessDelay(platform.clock, config.view.number('jackdaw.ready.settled.timeout.ms'));
  const need = needForClients(parts);
  const reportReadiness = (): Promise<HealthReport> =>
    settling.report(isReady(), {
      sideline: core.metadata.image.brokers.get(config.nodeId)?.sideline ?? null,
      settled: isSettled,
      isNeededForClients: (isStandIn) => need.isNeeded(isStandIn),
    });
  const encodedReport = (): Uint8Array =>
    encodeBody(apis.describeHealth.response, 0, { ...parts.monitor.report(), throttleTimeMs: 0, errorCode: ErrorCode.NONE });
  const rpcHandlers = {
    raftLink: core.transport.handleLink,
    controllerLink: core.controllerService.handleLink,
    controllerPing: (request: PingRequestMessage) => ({
      ...core.controllerService.handlePing(request),
      ...(request.wantsDiskProbe === true && request.clusterId === services.clusterId() && environment.diskProbe.probe()),
      ...(request.wantsHealthReport === true && request.clusterId === services.clusterId() && { healthReport: encodedReport() }),
      ...(request.wantsReadiness === true && { readiness: settling.readiness(isReady()) }),
    }),
    fetch: replica.replication.handleFetch,
    peerLink: peerService.handleLink,
    ...consoleCore.rpcHandlers,
  };
  const peers = security.peers(() => core.metadata.image, core.members);
  return {
    rpcHandlers: lacksBrokerLogin(config)
      ? loneBrokerHandlers(environment, core.controllerService.handlePing)
      : withCheckedPeers(withSecondClusterCheck(environment.fence.incoming(rpcHandlers), environment, core), peers),
    onConnectionsFull: (reason) => parts.outcomes.onConnectionsFull(reason),
    onRpcBound: (port) => core.onBound(port),
    clients: {
      clock: coordinatorClock(environment.platform, parts.logManager),
      memory: services.responseMemory,
      handler: dispatcher,
      connectionRateOf: (address) => services.quotas.connectionRateOf(address),
      guardOf: (config) => security.guardOf(config, services.configuredUsers),
    },
    admin: metrics && {
      metrics,
      isReady: reportReadiness,
      isStarted: () => health.started(),
      isSettled,
      nameAccess: nameAccess(config, () => clusterRequiresLogin(parts)),
      applications: consoleCore.application === null ? [] : [consoleCore.application],
    },
  };
}

/** A broker whose config has lost the logins or ACLs runs until a controller refuses it, and must show no names meanwhile. */
function clusterRequiresLogin({ core, environment: { config } }: NodeParts): boolean {
  const { image } = core.metadata;
  if (!config.roles.broker) return [...image.brokers.values()].some(requiresClientLogin);
  const required = requiredSettingsOf(image);
  if (required.includes(authorizerKey) && !config.view.isSet(authorizerKey)) return true;
  return required.includes(loginsSetting) && !config.view.boolean(anonymousClientsKey);
}

function needForClients({ core, services, environment }: NodeParts): NeedForClients {
  const { config, platform } = environment;
  return new NeedForClients({
    nodeId: config.nodeId,
    clock: platform.clock,
    clusterId: () => services.clusterId(),
    brokers: () => core.metadata.image.brokers.values(),
    ping: async (id) => {
      const address = rpcAddressOf(core.metadata.image, id, config.controllerListener.name);
      const request = { clusterId: services.clusterId(), wantsReadiness: true, timeoutMs: readinessPingTimeoutMs };
      return address === undefined ? 'failed' : await pingNode(platform.rpc, address, request);
    },
  });
}
