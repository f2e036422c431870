/** Creates the part of `BrokerServices` that does not depend on the features, and on which the features are built. */
import { nodeCodecs } from '@jackdaw/codecs';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import { registerFirstUsers, type UserRegistrar } from '../../api/shared/register-first-users.ts';
import { TopicCreation } from '../../api/shared/topic-creation.ts';
import type { AppendQueues } from '../../core/append/append-work.ts';
import { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { BrokerLifecycle } from '../../core/quorum/broker-lifecycle.ts';
import { pingNode } from '../../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../../core/quorum/rpc-address.ts';
import { ReadAhead } from '../../core/replica/read-ahead.ts';
import { denialEntry } from '../../core/security/audit-log.ts';
import { warnAboutGroupAcls } from '../../core/security/group-acls.ts';
import { newSecurity } from '../../core/security/security-core.ts';
import { ClientWorkarounds } from '../../core/workarounds/client-workarounds.ts';
import { findMovedConsumers } from '../../core/workarounds/moved-consumers.ts';
import { WorkaroundSwitches } from '../../core/workarounds/switches.ts';
import { recordsDenials } from '../../features/audit/api-rules.ts';
import { auditedController } from '../../features/audit/audited-call.ts';
import { clientLimits, producerAdmissionOf } from '../client-limits.ts';
import type { RequestOutcomes } from '../health/request-outcomes.ts';
import type { ReplicaCore } from '../replica-core.ts';
import type { ClusterLinks } from './cluster-links.ts';
import type { OpenNode } from './dependencies.ts';

export type CoreServices = Omit<BrokerServices, 'features' | 'restrictions' | 'appender' | 'health'>;

interface ServiceDependencies {
  readonly links: ClusterLinks;
  readonly replica: ReplicaCore;
  readonly lifecycle: BrokerLifecycle;
  readonly outcomes: RequestOutcomes;
  readonly appendQueues: AppendQueues;
}

export function createCoreServices(
  node: OpenNode,
  { links, replica, lifecycle, outcomes, appendQueues }: ServiceDependencies,
): CoreServices {
  const { environment, core, logManager } = node;
  const { config, platform, limits, timers, log } = environment;
  const { coordinators, topicConfigs } = replica;
  const image = (): MetadataImage => core.metadata.image;
  const basics = {
    nodeId: config.nodeId,
    incarnationId: environment.incarnationId,
    config,
    limits,
    clock: platform.clock,
    scheduler: platform.scheduler,
    timers,
    fs: platform.fs,
    codecs: nodeCodecs,
    loopLoad: () => platform.loop?.load() ?? null,
    diskProbe: environment.diskProbe,
    loggers: environment.loggers,
    audit: environment.audit,
    traffic: environment.traffic,
    identityOf: (listener: string) => environment.security.identityOf(listener),
    logManager,
    clusterId: () => logManager.clusterId,
    image,
    metadataCursor: () => core.metadata.cursor,
    whenApplied: (index: number) => core.metadata.whenApplied(index),
    quorum: core.quorum,
    controllerId: () => core.quorum.softState.leaderId ?? -1,
    controllerImage: () => core.controllerDriver.active?.image ?? null,
    controller: links.controller,
    peers: links.peers,
    lostPeers: links.lostPeers,
    leadership: links.leadership,
    producerIds: links.producerIds,
    lifecycle,
    replicas: replica.replicas,
    topicConfigs,
    directoryMoves: replica.directoryMoves,
    reassignmentThrottle: () => ({ bytesPerSecond: replica.pace.heldBytesPerSecond, share: core.balancePace }),
    groups: coordinators.groups,
    transactions: coordinators.transactions,
    shareStates: coordinators.shareStates,
    shareStateClient: coordinators.shareStateClient,
  };
  const secured = { ...basics, ...createSecurity(node, basics) };
  return {
    ...secured,
    ...clientLimits(environment, image),
    topicCreation: new TopicCreation(
      secured,
      () => core.expectedBrokers.count(),
      (topic, reason) => {
        outcomes.onInternalTopicRejected(topic, reason);
        log.warnRateLimited(
          { topic },
          `failed to create the internal topic ${topic}, which groups or transactions need: ${reason}`,
        );
      },
      (actor) => auditedController(secured, actor),
    ),
    workarounds: createWorkarounds(node, links),
    producerAdmission: producerAdmissionOf(environment, logManager),
    readAhead: new ReadAhead(timers, limits.memoryBytes),
    timestampSearches: new TimestampSearches({
      loop: platform,
      largeBatches: appendQueues.largeBatches,
      maxRecordBytes: () => topicConfigs.decompressionCeilingBytes,
    }),
  };
}

function createSecurity({ environment, core }: OpenNode, broker: UserRegistrar): Omit<ReturnType<typeof newSecurity>, 'publish'> {
  const { config, platform, loggers, timers, audit, log } = environment;
  const { publish, ...security } = newSecurity({
    view: config.view,
    clock: platform.clock,
    loggers,
    onDenial: (denial) => {
      if (typeof denial.apiKey === 'string' || !recordsDenials(denial.apiKey)) audit.record(denialEntry(denial));
    },
    image: broker.image,
    users: { brokerEpoch: () => broker.lifecycle.brokerEpoch, register: registerFirstUsers(broker), timers, log },
  });
  core.metadata.subscribe((delta) => {
    publish(delta.access);
    warnAboutGroupAcls(delta.access, config, log);
  });
  return security;
}

function createWorkarounds(
  { environment, core, logManager, ports }: OpenNode,
  { peers, lostPeers }: ClusterLinks,
): ClientWorkarounds {
  const { config, platform, timers } = environment;
  const image = (): MetadataImage => core.metadata.image;
  return new ClientWorkarounds({
    switches: new WorkaroundSwitches(() => config.view.list('jackdaw.disabled.client.workarounds')),
    image,
    peers,
    lostPeers,
    findMovedConsumers: (partition) => findMovedConsumers({ image, peers, clock: platform.clock, timers }, partition),
    nodeId: config.nodeId,
    clock: platform.clock,
    timers,
    listingMs: () => config.view.number('jackdaw.fenced.broker.listing.ms'),
    connections: () => (config.view.boolean('jackdaw.sideline.enable') ? ports.clientConnections : []),
    isUnreachable: async (brokerId, timeoutMs) => {
      const address = rpcAddressOf(image(), brokerId, config.controllerListener.name);
      const { clusterId } = logManager;
      return address !== undefined && (await pingNode(platform.rpc, address, { clusterId, timeoutMs })) === 'failed';
    },
  });
}
