/** The requests of the health survey, as a broker sends them over gRPC. */
import type { NodeId } from '@jackdaw/base';
import { toQuorumDescription, type ClusterMembers, type NodeReport, type SurveySource } from '@jackdaw/client';
import { type MetadataImage } from '@jackdaw/metadata';
import { apis, decodeBody, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import { identityOfPing } from '../../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../../core/quorum/rpc-address.ts';
import type { PingRequestMessage, PingResponseMessage } from '../../runtime/rpc/messages.ts';
import type { RpcChannel } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { NodeCore } from '../node-core.ts';
import type { NodeEnvironment } from '../environment.ts';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';

export interface PeerSourceParts {
  readonly environment: NodeEnvironment;
  readonly core: NodeCore;
  readonly services: Pick<BrokerServices, 'controller' | 'clusterId'>;
}

export interface PeerSource extends SurveySource<ClusterMembers> {
  close(): void;
}

const timeoutMs = 2_000;
const metadataQuorum = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };

/** Each survey opens its own connections, so that no stale connection state affects the result. */
export function peerSource(parts: PeerSourceParts, ownReport: () => NodeReport): PeerSource {
  const { core, services, environment } = parts;
  const { config, platform, diskProbe } = environment;
  const clusterId = services.clusterId();
  const channels = new Map<NodeId, RpcChannel>();
  const reports = new Map<NodeId, NodeReport | null>();

  const ping = async (id: NodeId, request: Omit<PingRequestMessage, 'clusterId'>): Promise<PingResponseMessage | null> => {
    const address = replicationAddressOf(parts, id);
    if (address === undefined) return null;
    const channel = channels.get(id) ?? platform.rpc.channel(address, 'control');
    channels.set(id, channel);
    const response = await channel.call(rpcMethods.controllerPing, { ...request, clusterId }, timeoutMs);
    return typeof response === 'string' || identityOfPing(response, clusterId)?.nodeId !== id ? null : response;
  };
  /** Resolves to false if the node does not respond. */
  const fetchReport = async (id: NodeId): Promise<boolean> => {
    if (id === config.nodeId) reports.set(id, ownReport());
    else {
      const response = await ping(id, { wantsHealthReport: true });
      if (response === null) return false;
      reports.set(id, reportIn(response));
    }
    return true;
  };
  return {
    platform,
    positions: async (nodeIds) => {
      const responded = await Promise.all(nodeIds.map(fetchReport));
      const reached = nodeIds.filter((_id, index) => responded[index]);
      return new Map(reached.map((id) => [id, { appliedIndex: reports.get(id)?.appliedIndex ?? null }]));
    },
    probeDisks: async (id) => {
      const stall = id === config.nodeId ? diskProbe.probe() : await ping(id, { wantsDiskProbe: true });
      return stall && { stalledDirectory: stall.stalledDirectory ?? '', stalledMs: stall.stalledMs ?? 0 };
    },
    report: (id) => Promise.resolve(reports.get(id) ?? null),
    quorum: async () => {
      if (core.quorum.softState.leaderId === null) return 'silent';
      const response = services.controller.call(controllerApis.describeQuorum, metadataQuorum, timeoutMs);
      return await response.then(toQuorumDescription).catch(() => 'silent' as const);
    },
    members: () => Promise.resolve(membersOf(core.metadata.image, clusterId)),
    sickBrokers: async () => {
      const response = await services.controller.call(controllerApis.describeSickBrokers, {}, timeoutMs).catch(() => null);
      if (response?.errorCode !== ErrorCode.NONE) return 'silent';
      // The findings of this survey are shown without a check of topic ACLs, so they name no partitions.
      return response.brokers.map((one) => ({
        ...one,
        keptPartitions: [],
        readmitInMs: one.readmitInMs < 0 ? null : one.readmitInMs,
      }));
    },
    close: () => {
      for (const channel of channels.values()) channel.close();
    },
  };
}

/** Returns null if the node has sent no report, as it does to a caller from another cluster. */
export function reportIn({ healthReport: bytes }: PingResponseMessage): NodeReport | null {
  return bytes === undefined || bytes.length === 0 ? null : decodeBody(apis.describeHealth.response, 0, bytes);
}

function membersOf(image: MetadataImage, clusterId: string): ClusterMembers {
  const brokers = [...image.brokers.values()].map(({ brokerId: nodeId, fenced: isFenced, sideline }) => ({
    nodeId,
    isFenced,
    ...(sideline && { sideline }),
  }));
  return { clusterId, brokers: brokers.sort((a, b) => a.nodeId - b.nodeId) };
}

/** Returns the voters and brokers that should respond. */
export function runningNodes({ members, metadata, quorum }: NodeCore): NodeId[] {
  const { brokers } = metadata.image;
  const nodeIds = [...new Set([...members.voterIds, ...brokers.keys()])].sort((a, b) => a - b);
  return nodeIds.filter((id) => id === quorum.softState.leaderId || brokers.get(id)?.fenced !== true);
}

export function replicationAddressOf({ core, environment }: Omit<PeerSourceParts, 'services'>, id: NodeId): string | undefined {
  return core.members.addresses.get(id) ?? rpcAddressOf(core.metadata.image, id, environment.config.controllerListener.name);
}
