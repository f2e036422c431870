/** Creates a node's clients for the active controller and for other brokers, and tracks which of them respond. */
import { sidelineSettings } from '@jackdaw/metadata';
import { ProducerIds } from '../../api/shared/producer-ids.ts';
import { LostPeers } from '../../core/peers/lost-peers.ts';
import { PeerClient } from '../../core/peers/peer-client.ts';
import { ControllerClient } from '../../core/quorum/controller-client.ts';
import { pingNode } from '../../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../../core/quorum/rpc-address.ts';
import { LeadershipCheck } from '../../core/replica/leadership-check.ts';
import { PeerContact } from '../../core/replica/peer-contact.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

const leadershipPingTimeoutMs = 1_000;

export interface ClusterLinks {
  readonly controller: ControllerClient;
  readonly peers: PeerClient;
  readonly lostPeers: LostPeers;
  readonly contact: PeerContact;
  readonly leadership: LeadershipCheck;
  readonly producerIds: ProducerIds;
}

export function createClusterLinks(
  { environment, core, logManager }: OpenNode,
  { lifecycle, peerService }: Pick<Cycles, 'lifecycle' | 'peerService'>,
): ClusterLinks {
  const { config, platform, log } = environment;
  const { nodeId } = config;
  const { rpc, clock, scheduler: timers } = platform;
  const clusterId = (): string => logManager.clusterId;
  const brokerEpoch = (): number => lifecycle().brokerEpoch;
  const addressOf = (id: number): string | undefined => rpcAddressOf(core.metadata.image, id, config.controllerListener.name);
  const controller = new ControllerClient({
    rpc,
    timers,
    clock,
    nodeId,
    clusterId,
    brokerEpoch,
    controllerId: () => core.quorum.softState.leaderId,
    voterAddresses: core.members.addresses,
    onBroken: () => lifecycle().heartbeatSoon(),
    local: (call) => core.controllerService.handleCall(call),
  });
  const peers = new PeerClient({
    rpc,
    timers,
    nodeId,
    clusterId,
    addressOf,
    local: (apiKey, apiVersion, payload) => peerService().handle(apiKey, apiVersion, payload),
  });
  const contact = new PeerContact({
    nodeId,
    clusterId: clusterId(),
    clock,
    timers,
    rpc,
    voterIds: () => core.members.voterIds,
    addressOf: (id) => addressOf(id) ?? core.members.addresses.get(id),
    quorum: () => core.quorum.status,
    quorumQuietMs: () => core.quorum.quietMs,
    lifecycle,
    maxHoldMs: () => {
      const { isAutomatic, silenceVerdictMs } = sidelineSettings(config.view);
      return isAutomatic ? silenceVerdictMs : lifecycle().sessionTimeoutMs;
    },
    onLost: () => log.warnRateLimited({}, 'no follower or voter responds: writes with acks=1 wait, or are retried elsewhere'),
    onRegained: (durationMs) => log.warnRateLimited({ durationMs: Math.round(durationMs) }, 'writes with acks=1 have resumed'),
  });
  const leadership = new LeadershipCheck({
    nodeId,
    clusterId: clusterId(),
    ping: async (id) => {
      const address = addressOf(id);
      const options = { clusterId: clusterId(), timeoutMs: leadershipPingTimeoutMs };
      return address === undefined ? undefined : pingNode(rpc, address, options);
    },
    quorumQuietMs: () => core.quorum.quietMs,
    appliedIndex: () => core.quorum.status.appliedIndex,
    lifecycle,
  });
  return {
    controller,
    peers,
    contact,
    leadership,
    lostPeers: new LostPeers(clock, () => core.metadata.image),
    producerIds: new ProducerIds({ nodeId, controller, brokerEpoch }),
  };
}
