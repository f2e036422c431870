/**
 * Asks the other nodes what /health/settled cannot learn from the local metadata: whether that metadata is current, and whether
 * a node that it shows as healthy is silent or has a hung disk. This works at every feature level.
 */
import type { NodeId } from '@jackdaw/base';
import { findHungDisk, sickBrokerText, type DiskStall, type SickBroker } from '@jackdaw/client';
import { supportsSidelining } from '@jackdaw/metadata';
import { whenImageShows } from '../api/shared/image-waits.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { identityOfPing, pingNode } from '../core/quorum/ping-node.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import type { NodeParts } from './parts.ts';
import type { PeerFindings } from './settled-report.ts';

const timeoutMs = 2_000;

/** Returns a function that surveys the cluster. Concurrent calls share one survey. */
export function peerSurvey(parts: NodeParts): () => Promise<PeerFindings> {
  let running: Promise<PeerFindings> | null = null;
  return () => (running ??= survey(parts).finally(() => (running = null)));
}

async function survey(parts: NodeParts): Promise<PeerFindings> {
  const { core, services, environment } = parts;
  const { config, platform, diskProbe } = environment;
  const { image } = core.metadata;
  const { leaderId } = core.quorum.softState;
  const clusterId = services.clusterId();
  const faults = new Map<NodeId, string>();
  const unreached = core.unreachedVoters.named.map(({ peer }) => peer);
  let { commitIndex } = core.quorum.status;
  let isLeaderConfirmed = leaderId === config.nodeId;

  const probe = async (id: NodeId): Promise<DiskStall | null> => {
    if (id === config.nodeId) return diskProbe.probe();
    const address = core.members.addresses.get(id) ?? rpcAddressOf(image, id, config.controllerListener.name);
    const response =
      address === undefined ? 'failed' : await pingNode(platform.rpc, address, { clusterId, timeoutMs, wantsDiskProbe: true });
    if (typeof response === 'string' || identityOfPing(response, clusterId)?.nodeId !== id) {
      faults.set(id, `node ${id} does not respond`);
      unreached.push(id);
      return null;
    }
    const { quorum, stalledDirectory = '', stalledMs = 0 } = response;
    commitIndex = Math.max(commitIndex, quorum?.commitIndex ?? 0);
    // Release 0.1.0 reports no view of the quorum.
    if (id === leaderId) isLeaderConfirmed = (quorum?.leaderId ?? id) === id;
    return { stalledDirectory, stalledMs };
  };
  const nodeIds = [...new Set([...core.members.voterIds, ...image.brokers.keys()])];
  const running = nodeIds.filter((id) => id === leaderId || image.brokers.get(id)?.fenced !== true);
  const [suspects, ...hung] = await Promise.all([
    suspectsOf(parts),
    ...running.map((id) => findHungDisk(id, () => probe(id), platform)),
  ]);
  for (const sick of [...hung, ...(suspects ?? [])]) if (sick !== null) faults.set(sick.brokerId, sickBrokerText(sick));
  const deadlineMs = platform.clock.monotonicMs() + timeoutMs;
  const isConfirmed = isLeaderConfirmed && suspects !== null;
  const isCurrent =
    isConfirmed && (await whenImageShows(services, ({ appliedIndex }) => appliedIndex >= commitIndex, deadlineMs));
  return { isCurrent, faults, unreached };
}

/** Returns the brokers that hold up writes but are not sidelined, or null if the controller does not respond. */
async function suspectsOf({ core, services }: NodeParts): Promise<SickBroker[] | null> {
  if (!supportsSidelining(core.metadata.image)) return [];
  const response = await services.controller.call(controllerApis.describeSickBrokers, {}, timeoutMs).catch(() => null);
  return response?.errorCode === 0 ? response.brokers.filter(({ isSidelined }) => !isSidelined) : null;
}
