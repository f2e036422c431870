/**
 * Constructs a node's components, in dependency order, from its open storage. None of them is started here.
 *
 * Each step gets the finished results of earlier steps, so the compiler rejects a wrong order. The only way to a later part is
 * `Cycles`, which names each cycle and its reason.
 */
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import { peerServiceOf } from '../api/dispatch/peer-handlers.ts';
import { AppendQueues } from '../core/append/append-work.ts';
import type { ValidationPool } from '../core/append/validation-pool.ts';
import type { PeerService } from '../core/peers/peer-service.ts';
import type { VoterMembership } from '../core/quorum/voter-membership.ts';
import type { DirectoryFailures } from '../core/storage/directory-failures.ts';
import type { Maintenance } from '../core/storage/maintenance.ts';
import { auditedController } from '../features/audit/audited-call.ts';
import { FeatureHost } from '../features/host/feature-host.ts';
import type { ClockComparison } from './clock-comparison.ts';
import type { NodeEnvironment } from './environment.ts';
import { createFeatures } from './features.ts';
import { HealthMonitor } from './health/health-monitor.ts';
import { IgnoredConfigs } from './health/ignored-configs.ts';
import type { Membership } from './membership.ts';
import { MetadataPublisher } from './metadata-publisher.ts';
import { PasswordResets } from './password-resets.ts';
import { Ports } from './ports.ts';
import type { ReplicaCore } from './replica-core.ts';
import { Serving } from './serving.ts';
import type { NodeStorage } from './storage.ts';
import { createClusterLinks, type ClusterLinks } from './wiring/cluster-links.ts';
import { createMembership, createOwnVote } from './wiring/cluster-membership.ts';
import { createCoreServices } from './wiring/core-services.ts';
import type { Cycles, OpenNode } from './wiring/dependencies.ts';
import { createFrontEnds, type FrontEnds } from './wiring/front-ends.ts';
import { createClockComparison, createHealthWatches, type HealthWatches } from './wiring/health-watches.ts';
import {
  createAppender,
  createDirectoryFailures,
  createMaintenance,
  createReplicaCore,
  createValidationPool,
} from './wiring/partitions.ts';

export interface NodeParts extends OpenNode, ClusterLinks, HealthWatches, FrontEnds {
  readonly replica: ReplicaCore;
  readonly membership: Membership;
  readonly features: FeatureHost;
  readonly maintenance: Maintenance;
  readonly monitor: HealthMonitor;
  readonly clockComparison: ClockComparison;
  readonly validationPool: ValidationPool;
  readonly services: BrokerServices;
  /** Handles requests from other brokers. */
  readonly peerService: PeerService;
  readonly passwordResets: PasswordResets;
  /** Null for a node without the controller role. */
  readonly ownVote: VoterMembership | null;
  readonly directoryFailures: DirectoryFailures;
}

export function assembleNode(environment: NodeEnvironment, { logManager, registration, core, failures }: NodeStorage): NodeParts {
  const cycles: Cycles = {
    lifecycle: () => lifecycle,
    sickness: () => sickness,
    topicCreation: () => coreServices.topicCreation,
    features: () => features,
    maintenance: () => maintenance,
    peerService: () => peerService,
    dispatcher: () => frontEnds.dispatcher,
    web: () => frontEnds.web,
    serving: () => serving,
  };
  const ports = new Ports(environment);
  const node: OpenNode = { environment, logManager, registration, core, ports };
  const links = createClusterLinks(node, cycles);
  const { controller, contact } = links;
  const replica = createReplicaCore(node, links, cycles);
  const watches = createHealthWatches(node, replica, cycles);
  const { sickness, outcomes } = watches;
  const membership = createMembership(node, { controller, replica, sickness }, cycles);
  const { lifecycle } = membership;
  const appendQueues = new AppendQueues(environment.platform);
  const coreServices = createCoreServices(node, { links, replica, lifecycle, outcomes, appendQueues });

  const featuresByName = createFeatures({
    ...coreServices,
    environment,
    coordinators: replica.coordinators,
    expectedBrokers: () => core.expectedBrokers.count(),
    controllerAs: (actor) => auditedController(coreServices, actor),
    largeBatches: appendQueues.largeBatches,
    connections: () => ports.clientConnections,
  });
  const features = new FeatureHost(Object.values(featuresByName), replica.replicas);
  const maintenance = createMaintenance(environment, coreServices, replica, features);
  const ignoredConfigs = new IgnoredConfigs(environment.config.nodeId, environment.config.view);
  core.metadata.subscribe((delta, image) => ignoredConfigs.onMetadata(delta, image));
  const monitor = new HealthMonitor({
    ...node,
    ...watches,
    services: coreServices,
    replica,
    features,
    maintenance,
    ignoredConfigs,
  });
  const validationPool = createValidationPool(environment);
  const appender = createAppender(coreServices, { replica, contact, features, validationPool, appendQueues });
  const services: BrokerServices = {
    ...coreServices,
    features: featuresByName,
    restrictions: features,
    appender,
    health: monitor,
  };

  const peerService = peerServiceOf(services, (error, apiKey) =>
    environment.log.error(error, 'request from another broker failed', { apiKey }),
  );
  const frontEnds = createFrontEnds(node, { services, features, replica, maintenance, monitor, outcomes }, cycles);
  const passwordResets = new PasswordResets(environment, services);
  const serving = new Serving({ ...frontEnds, environment, services, listeners: ports.listeners, passwordResets });
  const parts: NodeParts = {
    ...node,
    ...links,
    ...watches,
    ...frontEnds,
    replica,
    membership,
    features,
    maintenance,
    monitor,
    clockComparison: createClockComparison(node),
    validationPool,
    services,
    peerService,
    passwordResets,
    ownVote: createOwnVote(node, controller),
    directoryFailures: createDirectoryFailures(environment, coreServices),
  };
  followMetadata(parts);
  followEvents(parts);
  for (const [directory, cause] of failures) parts.directoryFailures.onFailure(directory, cause);
  return parts;
}

function followMetadata({ environment, core, replica, services, features, ports }: NodeParts): void {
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
    if (delta.access.users.size > 0 || delta.access.tokens.size > 0) ports.listeners.closeRevoked();
    features.onMetadata(delta);
  });
}

function followEvents(parts: NodeParts): void {
  const { replica, membership, controller, services, directoryFailures, metrics, console: consoleCore } = parts;
  const { config, health, events } = parts.environment;
  events.on('durable', (log) => replica.onDurable(log));
  events.on('corrupt', (log) => replica.replicas.reportDamageOf(log));
  events.on('directoryFailed', (directory, cause) => directoryFailures.onFailure(directory, cause));
  events.on('quorumGone', () => membership.lifecycle.onQuorumGone());
  events.on('idTaken', (address) => membership.ownId.onDuplicateReported(address));
  events.on('softState', (state) => {
    controller.onControllerChanged();
    consoleCore.console?.onQuorum(state);
    // A controller-only node is ready as soon as the quorum has a leader.
    if (config.roles.broker || state.leaderId === null) return;
    health.onServing();
    services.features.audit.start();
  });
  if (metrics === null) return;
  events.on('synced', (ms) => metrics.fsyncDuration.observe(ms / 1_000));
  events.on('committed', (ms) => metrics.raftCommitDuration.observe(ms / 1_000));
  events.on('partitionFailover', (ms) => metrics.failoverDuration.partition.observe(ms / 1_000));
  events.on('controllerFailover', (ms) => metrics.failoverDuration.controller.observe(ms / 1_000));
}
