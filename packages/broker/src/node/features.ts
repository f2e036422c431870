/**
 * Creates the broker's optional features, and gives each the few parts of the broker that it declares. To add a feature, add an
 * entry to `createFeatures`.
 */
import { limitTable, rethrowIfAssertion } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/codecs';
import { clientHost, deadLetterEnableKey, largestConfigBytes, replicasPerBroker } from '@jackdaw/metadata';
import { defaultDeadLetterTopic } from '@jackdaw/protocol';
import type { BrokerFeatures, BrokerServices } from '../api/dispatch/broker-services.ts';
import { BackupService } from '../features/backup/backup-service.ts';
import { BackupFolder } from '../features/backup/points/backup-folder.ts';
import { DedupService } from '../features/dedup/dedup-service.ts';
import { hasTier } from '../runtime/config/broker-config.ts';
import type { BrokerFeature } from '../features/host/broker-feature.ts';
import { maxShareSessions, shareGroupConfigOf, shareGroupConfigs } from '../core/groups/share-groups.ts';
import { uninitializedSharePartitions } from '../core/groups/share-group-partitions.ts';
import { LagService } from '../features/lag/lag-service.ts';
import { MirrorService } from '../features/mirror/mirror-service.ts';
import { RegistryService } from '../features/registry/registry-service.ts';
import { RecordCache } from '../features/schedule/record-cache.ts';
import { ScheduleService } from '../features/schedule/schedule-service.ts';
import { to } from '../core/security/access-guard.ts';
import { newDefaultDeadLetterTopic } from '../features/share/default-dead-letter-topic.ts';
import { RecordCopier } from '../features/delivery/record-copier.ts';
import { ShareService } from '../features/share/share-service.ts';
import { ShareStateCharges } from '../features/share/share-state-charges.ts';
import { UnfinishedJobs } from '../features/share/unfinished-jobs.ts';
import { TelemetryService, type TelemetryBroker } from '../features/telemetry/telemetry-service.ts';
import { missingTier } from '../features/tier/missing-tier.ts';
import { TierService } from '../features/tier/tier-service.ts';
import type { TieringBroker } from '../features/tier/tiering-broker.ts';
import { UsageService } from '../features/usage/usage-service.ts';
import type { FairTaskQueue } from '../runtime/time/task-queue.ts';
import type { Coordinators } from './coordinators.ts';
import type { NodeEnvironment } from './environment.ts';
import type { AuditActor } from '../core/security/audit-entry.ts';
import { AuditService } from '../features/audit/audit-service.ts';
import { AuditTopic } from '../features/audit/audit-topic.ts';
import type { AuditedController } from '../features/audit/audited-call.ts';

export interface FeatureDependencies extends Pick<
  BrokerServices,
  | 'image'
  | 'replicas'
  | 'topicConfigs'
  | 'controller'
  | 'peers'
  | 'producerIds'
  | 'topicCreation'
  | 'access'
  | 'traffic'
  | 'logManager'
  | 'whenApplied'
  | 'workarounds'
  | 'responseMemory'
  | 'timestampSearches'
  | 'patterns'
> {
  readonly environment: NodeEnvironment;
  readonly coordinators: Coordinators;
  readonly expectedBrokers: () => number;
  /** Returns a controller client whose changes are recorded in the audit trail. */
  readonly controllerAs: (actor: AuditActor) => AuditedController;
  /** The queue that lets only one large batch be decompressed at a time. */
  readonly largeBatches: FairTaskQueue;
  readonly connections: TelemetryBroker['connections'];
}

const shareStateWarning =
  'share consumers get fewer records because jackdaw.share.state.max.bytes is reached: ' +
  'acknowledge records sooner, delete unused share groups, or raise the limit';

const deadLetterTopicOptions = {
  configs: [
    { name: deadLetterEnableKey, value: 'true' },
    { name: 'message.timestamp.type', value: 'CreateTime' },
  ],
  usesControllerDefaults: true,
};

export function createFeatures(dependencies: FeatureDependencies): BrokerFeatures {
  const { environment, largeBatches, image } = dependencies;
  const { config, platform, limits } = environment;
  // The controller enforces these pools, and every broker reports their usage.
  if (config.roles.broker) {
    limits.measureWith('replicas', () => replicasPerBroker(image()));
    limits.measureWith('configMemory', () => largestConfigBytes(image()));
  }
  const copier = new RecordCopier({ loop: platform, codecs: nodeCodecs, largeBatches });
  const shares = createShares(dependencies, copier);
  const unfinishedJobs = createUnfinishedJobs(dependencies, shares);
  const schedules = createSchedules(dependencies, copier, unfinishedJobs);
  const usage = createUsage(dependencies, schedules);
  return {
    audit: createAudit(dependencies),
    shares,
    unfinishedJobs,
    registry: createRegistry(dependencies),
    mirrors: createMirrors(dependencies, usage),
    // Before the schedules, whose check reserves memory for a batch.
    dedup: createDedup(dependencies, copier, unfinishedJobs, schedules),
    schedules,
    telemetry: createTelemetry(dependencies),
    usage,
    lag: createLag(dependencies, unfinishedJobs),
    tier: createTier(dependencies, unfinishedJobs),
    backup: createBackup(dependencies),
  };
}

function createAudit(dependencies: FeatureDependencies): AuditService {
  const { environment, image, expectedBrokers, peers, topicCreation, controllerAs } = dependencies;
  const { config, platform, audit, log } = environment;
  return new AuditService({
    isTopicEnabled: config.view.boolean('jackdaw.audit.topic.enable'),
    trail: audit,
    topic: new AuditTopic({
      config,
      image,
      expectedBrokers,
      peers,
      controller: () => controllerAs({ principal: `Broker:${config.nodeId}` }),
      createTopic: (topic) => topicCreation.createAs(topic),
    }),
    clock: platform.clock,
    timers: platform.scheduler,
    warn: (message) => log.warnRateLimited({}, message),
  });
}

function createUnfinishedJobs(dependencies: FeatureDependencies, { partitions }: ShareService): UnfinishedJobs {
  const { environment, coordinators, image, replicas } = dependencies;
  return new UnfinishedJobs({
    clock: environment.platform.clock,
    view: environment.config.view,
    image,
    replicas,
    partitions,
    shareStates: coordinators.shareStateClient,
    onError: taskErrorLogger(environment.log, "failed to find a queue's unfinished jobs"),
  });
}

function createDedup(
  { environment, topicConfigs }: FeatureDependencies,
  copier: RecordCopier,
  queues: UnfinishedJobs,
  schedules: ScheduleService,
): DedupService {
  const { platform, timers, limits, log } = environment;
  return new DedupService({
    clock: platform.clock,
    timers,
    limits,
    topicConfigs,
    copier,
    queues,
    findPendingIds: (replica, ids) => schedules.leaderTasks.get(replica)?.findPendingIds(ids) ?? Promise.resolve(null),
    onError: taskErrorLogger(log, 'failed to load the deduplication ids'),
  });
}

function retentionTimeOf(
  logManager: FeatureDependencies['logManager'],
): Pick<TieringBroker, 'retentionNowMs' | 'mayDeleteByAge'> {
  return { retentionNowMs: () => logManager.trustedWallMs(), mayDeleteByAge: () => logManager.mayDeleteByAge };
}

function createTier(
  { environment, image, whenApplied, topicConfigs, controller, logManager, responseMemory }: FeatureDependencies,
  unfinishedJobs: UnfinishedJobs,
): BrokerFeature {
  const { config, platform, timers, log } = environment;
  if (!config.roles.broker) return {};
  if (!hasTier(config)) return missingTier(image, (message) => log.warnRateLimited({}, message));
  const broker: TieringBroker = {
    nodeId: config.nodeId,
    incarnationId: environment.incarnationId,
    folder: () => image().tierFolder ?? logManager.clusterId,
    view: config.view,
    limits: environment.limits,
    clock: platform.clock,
    scheduler: platform.scheduler,
    timers,
    random: platform.random,
    codecs: nodeCodecs,
    image,
    whenApplied,
    ...retentionTimeOf(logManager),
    limitExpiry: (replica) => unfinishedJobs.limitExpiry(replica),
    findPointAfter: async (store, backupId, after) => {
      const folder = new BackupFolder({ store, clock: platform.clock, scheduler: platform.scheduler, attempts: 1 }, backupId);
      for await (const { sequence } of folder.points(after + 1, 1)) return { key: folder.pointKey(sequence), sequence };
      return null;
    },
    topicConfigs,
    controller,
    responseMemory,
    warn: (fields, message) => log.warnRateLimited(fields, message),
  };
  return new TierService(broker, platform.openStore(config.store));
}

function createBackup(dependencies: FeatureDependencies): BackupService {
  const { environment, coordinators, image, whenApplied, replicas, topicConfigs, controller, peers, logManager } = dependencies;
  const { config, platform, incarnationId, timers, log } = environment;
  return new BackupService(
    {
      nodeId: config.nodeId,
      incarnationId,
      view: config.view,
      clock: platform.clock,
      scheduler: platform.scheduler,
      timers,
      random: platform.random,
      limits: environment.limits,
      image,
      whenApplied,
      ...retentionTimeOf(logManager),
      stampNowMs: () => logManager.stampWallMs(),
      replicas,
      topicConfigs,
      transactions: coordinators.transactions,
      markers: coordinators.markers,
      controller,
      peers,
      warn: (message) => log.warnRateLimited({}, message),
    },
    config.backup && { store: platform.openStore(config.backup.store), encryptionKey: config.backup.encryptionKey },
  );
}

function createTelemetry({ environment, image, patterns, connections, workarounds }: FeatureDependencies): TelemetryService {
  const { config, platform, log } = environment;
  return new TelemetryService({
    clock: platform.clock,
    timers: platform.scheduler,
    limits: environment.limits,
    random: platform.random,
    image,
    patterns,
    connections,
    workarounds: workarounds.switches,
    maxBytes: config.view.number('telemetry.max.bytes'),
    warn: (fields, message) => log.warnRateLimited(fields, message),
  });
}

function createUsage({ environment, coordinators, image }: FeatureDependencies, schedules: ScheduleService): UsageService {
  const { config, platform, limits, timers, log } = environment;
  const usage = new UsageService({
    clock: platform.clock,
    scheduler: platform.scheduler,
    timers,
    limits,
    image,
    groupShards: () => coordinators.groups.shards(),
    schedules: () => schedules.stats(),
    onError: (error) => {
      rethrowIfAssertion(error);
      log.error(error, 'failed to sample the users of topics');
    },
  });
  if (config.roles.broker) usage.start();
  return usage;
}

function createLag(
  { environment, coordinators, image, replicas, topicConfigs, peers, traffic }: FeatureDependencies,
  unfinishedJobs: UnfinishedJobs,
): LagService {
  const { config, platform, timers, log } = environment;
  const lag = new LagService({
    nodeId: config.nodeId,
    clock: platform.clock,
    scheduler: platform.scheduler,
    timers,
    limits: environment.limits,
    image,
    replicas,
    topicConfigs,
    traffic,
    peers,
    groups: coordinators.groups,
    shareStates: coordinators.shareStates,
    limitExpiry: (replica) => unfinishedJobs.limitExpiry(replica),
    hasRunningJob: (replica) => unfinishedJobs.hasRunningJob(replica),
    shareOffsetResetOf: (groupId) => shareGroupConfigOf(groupId, image(), config.view).autoOffsetReset,
    onError: (error) => {
      rethrowIfAssertion(error);
      log.error(error, 'failed to measure the lag of groups');
    },
  });
  if (config.admin !== null && config.roles.broker) lag.start();
  return lag;
}

function createShares(dependencies: FeatureDependencies, copier: RecordCopier): ShareService {
  const { environment, coordinators, image, replicas, topicConfigs, peers, producerIds, topicCreation } = dependencies;
  const { config, platform, limits, timers, log } = environment;
  return new ShareService({
    clock: platform.clock,
    timers,
    replicas,
    image,
    persister: coordinators.shareStateClient,
    configOf: shareGroupConfigs(image, config.view),
    maxSessions: () => maxShareSessions(config.view),
    searches: dependencies.timestampSearches,
    sessionMemory: limits.ledgerOf('shareSessionMemory'),
    charges: new ShareStateCharges({
      ledger: limits.ledgerOf('shareState'),
      clock: platform.clock,
      onExhausted: (owner) => log.warnRateLimited({ owner }, shareStateWarning),
    }),
    onWaitingFull: (group, partition) =>
      log.warnRateLimited(
        { group, partition },
        `share group ${group} gets no new records from ${partition}, because ${limitTable.waitingShareRecords.value} ` +
          'are in their backoff or wait for their key: fix the failing jobs, or add partitions',
      ),
    pendingDeadLetters: () => coordinators.shareStates.pendingDeadLetters(),
    positions: () => coordinators.shareStates.positions(),
    uninitialized: (current) => uninitializedSharePartitions(coordinators.groups, current),
    deadLetters: {
      view: config.view,
      copier,
      peers,
      topicConfigs,
      nextProducerId: () => producerIds.next(),
      createTopic: async (name) => {
        if (name !== defaultDeadLetterTopic) return await topicCreation.create([name], deadLetterTopicOptions);
        const wantedFactor = config.view.number('share.coordinator.state.topic.replication.factor');
        const failure = await topicCreation.createAs(
          newDefaultDeadLetterTopic(Math.min(wantedFactor, dependencies.expectedBrokers())),
        );
        if (failure !== null) throw new Error(`it cannot be created: ${failure}`);
      },
      onBlocked: (group, topic, reason) =>
        log.warnRateLimited(
          { group, topic, reason },
          `share group ${group} cannot write to its dead-letter topic ${topic} yet: ${reason}`,
        ),
    },
  });
}

function createRegistry(dependencies: FeatureDependencies): RegistryService {
  const { environment, coordinators, image, replicas, topicConfigs, peers, topicCreation, access } = dependencies;
  const { config, platform, timers, log } = environment;
  return new RegistryService({
    nodeId: config.nodeId,
    config,
    clock: platform.clock,
    scheduler: platform.scheduler,
    timers,
    limits: environment.limits,
    codecs: nodeCodecs,
    image,
    replicas,
    topicConfigs,
    peers,
    access,
    audit: environment.audit,
    groups: coordinators.groups,
    expectedBrokers: dependencies.expectedBrokers,
    createTopic: (topic) => topicCreation.createAs(topic),
    onError: (error) => log.error(error, 'a request to the schema registry failed'),
  });
}

function createMirrors(dependencies: FeatureDependencies, usage: UsageService): MirrorService {
  const { environment, coordinators, image, replicas, topicConfigs, controllerAs, peers, topicCreation } = dependencies;
  const { config, platform, log } = environment;
  return new MirrorService({
    nodeId: config.nodeId,
    config,
    platform,
    image,
    replicas,
    topicConfigs,
    controllerFor: (mirror) => controllerAs({ principal: `Mirror:${mirror}`, via: 'mirror' }),
    peers,
    shareStateClient: coordinators.shareStateClient,
    createTopic: (name) => topicCreation.create([name]),
    onCopied: (mirror, topicId, bytes) => usage.onMirrored(mirror, topicId, bytes),
    onProblem: ({ mirror, text }) => log.warnRateLimited({ mirror }, `mirror ${mirror}: ${text}`),
  });
}

function createSchedules(dependencies: FeatureDependencies, copier: RecordCopier, queues: UnfinishedJobs): ScheduleService {
  const { environment, image, topicConfigs, peers, producerIds, topicCreation, access } = dependencies;
  const { config, platform, timers, log } = environment;
  return new ScheduleService(
    {
      view: config.view,
      limits: environment.limits,
      clock: platform.clock,
      scheduler: platform.scheduler,
      timers,
      ...retentionTimeOf(dependencies.logManager),
      codecs: nodeCodecs,
      copier,
      recordCache: new RecordCache(environment.limits.memoryBytes),
      isQueue: (topic) => queues.isQueue(topic),
      image,
      topicConfigs,
      peers,
      nextProducerId: () => producerIds.next(),
      createTopic: (name) => topicCreation.create([name], deadLetterTopicOptions),
      groupsToStore: (groups) => access.groupsToStore(groups),
      mayWrite: (writer, topic) =>
        access.guardOf({ ...writer, host: clientHost(writer.host) }, 'scheduled delivery').allows(to('WRITE', 'TOPIC'), topic),
      onBlocked: (topic, reason) =>
        log.warnRateLimited({ topic, reason }, `delivery of due records from ${topic} is blocked: ${reason}`),
      onUndeliverable: (topic, message) => log.warnRateLimited({ topic }, message),
      onError: taskErrorLogger(log, 'failed to deliver due scheduled records'),
    },
    platform.heapLimitBytes,
  );
}

/** Returns the error handler of a topic's background task. It logs the error, but rethrows a failed assertion. */
function taskErrorLogger(log: NodeEnvironment['log'], message: string): (topic: string, error: unknown) => void {
  return (topic, error) => {
    rethrowIfAssertion(error);
    log.error(error, message, { topic });
  };
}
