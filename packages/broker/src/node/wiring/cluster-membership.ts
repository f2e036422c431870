/** Creates the parts through which a node joins the cluster: as a broker, and as a voter of the quorum. */
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import { VoterMembership } from '../../core/quorum/voter-membership.ts';
import { directoryStates } from '../../core/storage/directory-failures.ts';
import { loadReport } from '../../core/storage/load-report.ts';
import { Membership } from '../membership.ts';
import type { ReplicaCore } from '../replica-core.ts';
import type { SicknessWatch } from '../sickness-watch.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

interface MembershipDependencies {
  readonly controller: ControllerClient;
  readonly replica: ReplicaCore;
  readonly sickness: SicknessWatch;
}

export function createMembership(
  { environment, core, logManager, registration, ports }: OpenNode,
  { controller, replica, sickness }: MembershipDependencies,
  { serving }: Pick<Cycles, 'serving'>,
): Membership {
  const { config, platform, health, log, incarnationId, requests, events } = environment;
  const { replicas } = replica;
  const broker = { image: () => core.metadata.image, logManager, replicas };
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
    load: (withSizes) => loadReport({ broker, fs: platform.fs, produceLatency: requests.produce }, withSizes),
    directories: () => directoryStates(config, logManager),
    sickness,
    recovery: {
      flags: () => registration.recoveryFlags(replicas.hasRecreatedLogs),
      hasJustRestarted: () => registration.hasJustRestarted,
    },
    uncommittedTails: () => replica.tails.report,
    busyPartitions: () => replicas.busy.takeReport(),
    logPosition: ({ topicId, partition }) => replicas.logPosition(topicId, partition),
    onRegistered: (brokerEpoch) => {
      registration.onRegistered(brokerEpoch);
      replica.replication.onBrokerEpoch();
      log.info({ brokerEpoch }, 'registered');
    },
    onUnfenced: () => serving().onUnfenced(),
    onFatal: (error) => void events.emit('fatal', error),
  });
}

/** Returns null for a node without the controller role. */
export function createOwnVote({ environment, core, logManager }: OpenNode, controller: ControllerClient): VoterMembership | null {
  const { config, platform, log } = environment;
  if (!config.roles.controller) return null;
  return new VoterMembership({
    nodeId: config.nodeId,
    clusterId: () => logManager.clusterId,
    controller,
    quorum: core.quorum,
    timers: platform.scheduler,
    endpoint: () => core.endpoint,
    mayJoin: config.view.boolean('controller.quorum.auto.join.enable'),
    onFailure: (what, error) => log.warnRateLimited({ err: error }, `failed to ${what}, will retry`),
  });
}
