/** Finds the machines and racks that the cluster cannot lose, from this node's metadata. The result names no topics. */
import { Slices } from '@jackdaw/base';
import { acceptedRisksKey, FailureDomains, type FailureRisk, type QuorumAddresses } from '@jackdaw/client';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import { splitAddress } from '../../runtime/rpc/link-security.ts';
import type { NodeEnvironment } from '../environment.ts';
import type { NodeCore } from '../node-core.ts';

export interface FailureRiskParts {
  readonly environment: NodeEnvironment;
  readonly core: NodeCore;
  readonly services: Pick<BrokerServices, 'topicConfigs'>;
}

const partitionsInStep = 256;

export async function findFailureRisks({ environment, core, services }: FailureRiskParts): Promise<FailureRisk[]> {
  const { config, platform } = environment;
  const { image } = core.metadata;
  const brokers = Array.from(image.brokers.values(), ({ brokerId: nodeId, endPoints, rack, machine }) => {
    const host = endPoints.find(({ name }) => name !== config.controllerListener.name)?.host ?? '';
    return { nodeId, host, rack, machine };
  });
  const domains = new FailureDomains({ brokers, quorum: quorumOf(core), accepted: config.view.list(acceptedRisksKey) });
  if (!domains.isJudging) return [];
  const slices = new Slices('health survey', platform);
  let added = 0;
  for (const { name, partitions } of image.topicsById.values()) {
    const { minInsyncReplicas } = services.topicConfigs.of(name);
    for (const { replicas, removingReplicas } of partitions.values()) {
      if (++added % partitionsInStep === 0 && slices.isOver) await new Promise<void>(slices.next);
      const remaining = replicas.filter((id) => !removingReplicas.includes(id));
      domains.addPartition(remaining, minInsyncReplicas);
    }
  }
  return domains.risks;
}

function quorumOf({ members }: NodeCore): QuorumAddresses {
  const { voterIds } = members;
  const listenersOf = (id: number) =>
    members
      .addressesOf(id)
      .slice(0, 1)
      .map((address) => ({ name: '', ...splitAddress(address) }));
  return {
    voters: voterIds.map((replicaId) => ({ replicaId })),
    nodes: voterIds.map((nodeId) => ({ nodeId, listeners: listenersOf(nodeId) })),
  };
}
