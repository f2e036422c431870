/** Checks the other nodes' advertised addresses from this broker, when `cluster health` or `doctor` asks for it. */
import type { NodeReport } from '@jackdaw/client';
import { pingNode } from '../../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../../core/quorum/rpc-address.ts';
import { addressText, isLoopbackHost } from '../../runtime/config/endpoints.ts';
import { reportIn, runningNodes, type PeerSourceParts } from './peer-source.ts';

export type AddressCheck = Pick<NodeReport, 'peers' | 'sharedAddresses'>;

const timeoutMs = 2_000;

export async function checkAddresses(parts: PeerSourceParts): Promise<AddressCheck> {
  const { core, services, environment } = parts;
  const { config, platform } = environment;
  const clusterId = services.clusterId();
  // Raft uses a voter's address in the quorum, and replication the one in its registration. They need not be the same.
  const targets = runningNodes(core).flatMap((nodeId) => {
    const addresses = [
      core.members.addresses.get(nodeId),
      rpcAddressOf(core.metadata.image, nodeId, config.controllerListener.name),
    ];
    return nodeId === config.nodeId ? [] : [...new Set(addresses)].flatMap((address) => (address ? [{ nodeId, address }] : []));
  });
  const peers = targets.map(async (target) => {
    const response = await pingNode(platform.rpc, target.address, { clusterId, timeoutMs, wantsHealthReport: true });
    if (typeof response === 'string') return { ...target, responderId: -1, isOtherCluster: false, connectionLimit: '' };
    const isOtherCluster = ![clusterId, ''].includes(response.clusterId);
    return {
      ...target,
      responderId: response.nodeId,
      isOtherCluster,
      connectionLimit: reportIn(response)?.connectionLimit ?? '',
    };
  });
  return { peers: await Promise.all(peers), sharedAddresses: sharedAddresses(parts) };
}

/** A loopback address leads to another broker on each machine, so sharing one is no sign of a mistake. */
function sharedAddresses({ core, environment: { config } }: PeerSourceParts): AddressCheck['sharedAddresses'] {
  const { brokers } = core.metadata.image;
  const own = (brokers.get(config.nodeId)?.endPoints ?? []).filter(
    ({ name, host }) => name !== config.controllerListener.name && !isLoopbackHost(host),
  );
  return [...brokers.values()]
    .filter(({ brokerId, fenced }) => brokerId > config.nodeId && !fenced)
    .flatMap(({ brokerId, endPoints }) =>
      endPoints
        .filter(({ host, port }) => own.some((mine) => mine.host === host && mine.port === port))
        .map((endpoint) => ({ nodeId: brokerId, listener: endpoint.name, address: addressText(endpoint) })),
    );
}
