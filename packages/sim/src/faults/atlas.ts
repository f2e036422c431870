/**
 * Decides which disks may be corrupted, and when, so that the damage never exceeds what the cluster must tolerate. The idea
 * comes from TigerBeetle's fault atlas.
 *
 * In each run only one machine, called the victim, ever loses durable data, so a majority of any quorum stays intact. The
 * victim's records are wiped or rolled back only while the cluster does not depend on them. That is the case if the victim is
 * fenced and in no ISR or ELR, or if all its partitions have `min.insync.replicas` ≥ 2 and must therefore survive one crash
 * with data loss (A17).
 */
import { Prng } from '@jackdaw/base';
import type { MetadataImage, PartitionRegistration } from '@jackdaw/metadata';
import type { RunPlan } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';

/** Returns the node whose disk may be corrupted in this run, or null if the cluster cannot spare one. */
export function victimOf({ seed, nodes, voters }: RunPlan): number | null {
  const ids = nodes.map(({ id }) => id).filter((id) => voters.length > 1 || !voters.includes(id));
  return ids.length === 0 ? null : (ids[new Prng(seed ^ 0x61746c73).below(ids.length)] as number);
}

/**
 * Returns the latest committed metadata, or null if it cannot be determined. It can be determined when a majority of the
 * voters, not counting `exceptId`, are running, and none of those voters has entries beyond the leader's commit index.
 */
export function newestImage(cluster: SimCluster, exceptId: number): MetadataImage | null {
  const { controller, plan } = cluster;
  const voters = cluster.running.filter(({ id }) => plan.voters.includes(id) && id !== exceptId);
  if (controller?.services === undefined || controller.services === null || controller.id === exceptId) return null;
  if (voters.length * 2 <= plan.voters.length) return null;
  const { commitIndex } = controller.services.quorum.status;
  const image = controller.services.image();
  if (image.appliedIndex < commitIndex) return null;
  return voters.every(({ services }) => (services?.quorum.storage.lastIndex() ?? Infinity) <= commitIndex) ? image : null;
}

/** Whether the node is down and the cluster does not depend on its data. */
export function isDispensable(cluster: SimCluster, id: number): boolean {
  return !cluster.node(id).isRunning && isUncounted(cluster, id);
}

/** Whether the node is fenced and in no ISR or ELR. The caller must keep it down or isolated for this to stay true. */
export function isUncounted(cluster: SimCluster, id: number): boolean {
  const image = newestImage(cluster, id);
  if (image === null || image.brokers.get(id)?.fenced === false) return false;
  for (const { state } of partitionsOn(image, id)) if (state.isr.includes(id) || state.elr.includes(id)) return false;
  for (const { state } of partitionsOn(image, id)) if (state.lastKnownElr.includes(id)) return false;
  return true;
}

/** Whether all the node's partitions can survive the loss of any one disk under the ELR rules (KIP-966). */
export function isCovered(cluster: SimCluster, id: number): boolean {
  const image = newestImage(cluster, -1);
  if (image === null || !image.isElrEnabled() || !isIdentityKnown(cluster, id)) return false;
  for (const { topic, state } of partitionsOn(image, id)) {
    const minInsync = image.overridesOf(topicConfigs, topic).get('min.insync.replicas') ?? defaultMinInsync(cluster);
    if (Number(minInsync) < 2 || state.isr.length + state.elr.length < 2) return false;
  }
  return true;
}

/** Whether the quorum has recorded the node's directory id, and so would detect a replaced disk (E9). */
export function isIdentityKnown(cluster: SimCluster, id: number): boolean {
  if (!cluster.plan.voters.includes(id)) return true;
  const status = cluster.controller?.services?.quorum.status;
  if (status === undefined || status.id === id) return false;
  return status.voters.some((voter) => voter.id === id && voter.directoryId !== null);
}

/**
 * Whether it is safe for this node to lose its record of votes and acknowledgements. It is safe only if all other voters are
 * running, follow the same leader, and have reached `promisedTerm`.
 */
export function isPromiseKeptByOthers(cluster: SimCluster, id: number, promisedTerm: number): boolean {
  if (!cluster.plan.voters.includes(id)) return true;
  if (!isIdentityKnown(cluster, id)) return false;
  const image = newestImage(cluster, id);
  const leader = cluster.controller;
  if (image === null || leader === null) return false;
  const others = cluster.plan.voters.filter((voter) => voter !== id);
  return others.every((voter) => {
    const status = cluster.node(voter).isRunning ? cluster.node(voter).services?.quorum.status : undefined;
    return (
      status !== undefined &&
      status.leaderId === leader.id &&
      status.term >= promisedTerm &&
      status.lastIndex >= image.appliedIndex &&
      status.term === leader.services?.quorum.status.term
    );
  });
}

function* partitionsOn(image: MetadataImage, id: number): Iterable<{ topic: string; state: PartitionRegistration }> {
  for (const topic of image.topicsById.values()) {
    for (const state of topic.partitions.values()) if (state.replicas.includes(id)) yield { topic: topic.name, state };
  }
}

function defaultMinInsync(cluster: SimCluster): string {
  return cluster.plan.settings['min.insync.replicas'] ?? '1';
}

/** The value of Kafka's `ConfigResource.Type.TOPIC`. */
const topicConfigs = 2;
