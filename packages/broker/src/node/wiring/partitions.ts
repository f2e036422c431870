/** Creates the parts that host a node's partitions, append to them, and maintain their logs. */
import { nodeCodecs } from '@jackdaw/codecs';
import type { AppendQueues } from '../../core/append/append-work.ts';
import { Appender } from '../../core/append/appender.ts';
import { TopicChecks } from '../../core/append/topic-checks.ts';
import { ValidationPool } from '../../core/append/validation-pool.ts';
import { WriteAdmission } from '../../core/append/write-admission.ts';
import type { PeerContact } from '../../core/replica/peer-contact.ts';
import { DirectoryFailures } from '../../core/storage/directory-failures.ts';
import { Maintenance } from '../../core/storage/maintenance.ts';
import { FirstBatches } from '../../core/transactions/first-batches.ts';
import type { FeatureHost } from '../../features/host/feature-host.ts';
import { memoryLimitOf } from '../../runtime/platform/platform.ts';
import type { NodeEnvironment } from '../environment.ts';
import { ReplicaCore } from '../replica-core.ts';
import type { ClusterLinks } from './cluster-links.ts';
import type { CoreServices } from './core-services.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

/** Four threads can decompress more than one event loop can append. */
const maxDefaultThreads = 4;
const memoryLimitPerThreadBytes = 512 * 1024 * 1024;

export function createReplicaCore(
  { environment, core, logManager }: OpenNode,
  { controller, peers, lostPeers, contact, producerIds }: ClusterLinks,
  { lifecycle, sickness, topicCreation, features }: Pick<Cycles, 'lifecycle' | 'sickness' | 'topicCreation' | 'features'>,
): ReplicaCore {
  const { config, platform, limits, log, traffic, requests } = environment;
  return new ReplicaCore({
    onLeaderLost: (leaderId) => lostPeers.onStreamEnd(leaderId),
    config,
    incarnationId: environment.incarnationId,
    platform,
    limits,
    log,
    logManager,
    traffic,
    controller,
    peers,
    codecs: nodeCodecs,
    clusterId: logManager.clusterId,
    image: () => core.metadata.image,
    brokerEpoch: () => lifecycle().brokerEpoch,
    mayAppend: () => lifecycle().writeRejectionReason === null,
    recentPauseMs: () => sickness().recentPauseMs,
    onFollowerResponse: () => contact.onResponse(),
    onNews: () => lifecycle().reportNow(),
    nextProducerId: () => producerIds.next(),
    createTopic: (name) => topicCreation().create([name]),
    produceP99: () => requests.produce.p99(),
    onRole: (partition) => features().onRole(partition),
  });
}

interface AppendDependencies {
  readonly replica: ReplicaCore;
  readonly contact: PeerContact;
  readonly features: FeatureHost;
  readonly validationPool: ValidationPool;
  readonly appendQueues: AppendQueues;
}

export function createAppender(
  services: CoreServices,
  { replica, contact, features, validationPool, appendQueues }: AppendDependencies,
): Appender {
  const { config, clock, scheduler, timers, image, replicas, topicConfigs, groups, transactions, peers, lifecycle } = services;
  return new Appender(
    {
      config,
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
      codecs: services.codecs,
      traffic: services.traffic,
      producerAdmission: services.producerAdmission,
      checks: new TopicChecks(features.appendChecks),
      firstBatches: new FirstBatches(),
      tails: replica.tails,
      admission: new WriteAdmission({ clock, lifecycle, handovers: replica.handovers, contact }),
      validationPool,
    },
    appendQueues,
  );
}

/** Sizes and creates the pool of threads that validate compressed batches. */
export function createValidationPool({ config, platform, timers, log }: NodeEnvironment): ValidationPool {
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

export function createMaintenance(
  { platform, log }: NodeEnvironment,
  services: CoreServices,
  replica: ReplicaCore,
  features: FeatureHost,
): Maintenance {
  return new Maintenance({
    timers: platform.scheduler,
    broker: services,
    isrUpdater: replica.isrUpdater,
    limitExpiry: (partition) => features.limitExpiry(partition),
    cleanerEvents: log,
    platform,
    onError: (what, error) => log.error(error, `${what} failed`),
  });
}

export function createDirectoryFailures(
  { config, timers, log, events }: NodeEnvironment,
  { logManager, replicas, lifecycle }: CoreServices,
): DirectoryFailures {
  const onFatal = (error: Error): void => void events.emit('fatal', error);
  return new DirectoryFailures({ config, timers, log, logManager, replicas, lifecycle, onFatal });
}
