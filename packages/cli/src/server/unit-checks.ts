/**
 * Rejects the mistakes in a unit's config and directories that would split a cluster, lose data or make brokers collide.
 */
import { existsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { UsageError } from '../failure.ts';
import { configuredPorts, instanceDirectory, unitPortShift } from '../server-instance.ts';
import {
  directoriesOf,
  firstUsedInstance,
  highestFormattedInstance,
  initialVoterIds,
  storedClusterId,
  storedNodeId,
  wouldFormCluster,
} from './unit-state.ts';

interface CheckedBroker {
  readonly instance: number;
  readonly nodeId: number | null;
  readonly config: BrokerConfig;
}

const maxPort = 65_535;

export function expectUsable(config: BrokerConfig, count: number): void {
  const { roles, controllerListener } = config;
  if (!roles.broker) {
    throw new UsageError(
      `--brokers ${count}: process.roles=controller runs no broker`,
      'remove --brokers, or add the broker role',
    );
  }
  if (controllerListener.port === 0) {
    throw new UsageError(
      `--brokers ${count}: the listener ${controllerListener.name} has port 0, so the other brokers cannot find the first`,
      `give it a fixed port in listeners, as ${controllerListener.name}://host:port`,
    );
  }
  const highest = configuredPorts(config).reduce((a, b) => Math.max(a, b)) + unitPortShift(config, count);
  if (highest > maxPort) {
    throw new UsageError(
      `--brokers ${count}: the last broker needs port ${highest}, and the highest is ${maxPort}`,
      'use lower ports',
    );
  }
}

/**
 * Throws if the first instance is the sole voter and has no metadata, while a later instance has data. It would form a new, empty
 * cluster, which the other instances could not join.
 */
export function expectFirstHasData(config: BrokerConfig): void {
  if (!wouldFormCluster(config)) return;
  // If the first instance is formatted too, all may have been formatted in advance for a new cluster. Then only an instance that
  // has been used counts as having data.
  const other = storedNodeId(config, 1) === null ? highestFormattedInstance(config) : (firstUsedInstance(config) ?? 1);
  if (other === 1) return;
  throw new UsageError(
    `${directoriesOf(config)} has no metadata, but instance ${other} has data: instance 1 would form a new cluster`,
    "mount or restore that directory, or add --join with another voter's address if the cluster has one; " +
      "for a new cluster, move the other instances' directories away",
  );
}

/**
 * Throws if the first instance would form a new cluster although another instance has already been used. A directory that is
 * merely formatted does not count, because separately started instances of a new cluster come up in any order.
 */
export function expectNoSecondCluster(config: BrokerConfig): void {
  const other = wouldFormCluster(config) ? firstUsedInstance(config) : null;
  if (other === null) return;
  throw new UsageError(
    `${directoriesOf(config)} has no metadata, but instance ${other} has data: instance 1 would form a second cluster`,
    'add --join HOST:PORT with the controller listener of a running instance; ' +
      "for a new cluster, move the other instances' directories away",
  );
}

/**
 * Throws if the unit's brokers belong to different clusters, or would form them. Each would look healthy, but clients would see
 * different topics on different ports.
 */
export function expectOneCluster(first: BrokerConfig, brokers: readonly CheckedBroker[], votersFile: string): void {
  const clusterId = storedClusterId(first, 1);
  const laterIds = new Set(brokers.slice(1).map(({ nodeId }) => nodeId));
  for (const { instance, config } of brokers.slice(1)) {
    const hint = `move ${directoriesOf(config)} away, and instance ${instance} will join the cluster of instance 1`;
    const otherId = storedClusterId(first, instance);
    if (clusterId !== null && otherId !== null && otherId !== clusterId) {
      throw new UsageError(
        `instance 1 belongs to cluster ${clusterId}, but instance ${instance} belongs to ${otherId}`,
        'move away the directories of the instance that is in the wrong cluster. If that is instance 1, start with --join',
      );
    }
    const voterIds = initialVoterIds(join(config.metadataLogDir, votersFile));
    if (voterIds.length > 0 && voterIds.every((id) => laterIds.has(id))) {
      throw new UsageError(`instance ${instance} was formatted with its own quorum, so it would form a second cluster`, hint);
    }
  }
}

/**
 * Throws if a later instance's stored node id differs from the one derived from `node.id`. That happens if the unit was created
 * without `node.id`, so that the cluster assigned the ids.
 */
export function expectStoredIds(first: BrokerConfig, brokers: readonly CheckedBroker[]): void {
  if (storedNodeId(first, 1) !== brokers[0]?.nodeId) return;
  for (const { instance, nodeId } of brokers.slice(1)) {
    const storedId = storedNodeId(first, instance);
    if (storedId === null || storedId === nodeId) continue;
    throw new UsageError(
      `instance ${instance} is broker ${storedId}, but node.id=${first.nodeId} would make it broker ${nodeId}`,
      'remove node.id: this unit was created without it, and its brokers keep their ids in their directories',
    );
  }
}

export function expectOwnIds({ voters }: BrokerConfig, brokers: readonly CheckedBroker[]): void {
  for (const { instance, nodeId } of brokers.slice(1)) {
    const voter = voters.find(({ id }) => id === nodeId);
    if (voter === undefined) continue;
    throw new UsageError(
      `--brokers ${brokers.length}: instance ${instance} would have node id ${nodeId}, which belongs to the voter at ` +
        `${voter.host}:${voter.port}`,
      'each instance adds 1000 to node.id, so give the voters ids below 1000',
    );
  }
}

export function expectSeparateDirectories(brokers: readonly CheckedBroker[]): void {
  const owners = new Map<string, number>();
  for (const { instance, config } of brokers) {
    for (const path of new Set([...config.logDirs, config.metadataLogDir])) {
      const owner = owners.get(path);
      if (owner !== undefined) {
        throw new UsageError(
          `--brokers ${brokers.length}: instances ${owner} and ${instance} would both use ${path}`,
          'each instance appends its number to the paths in log.dirs, so use names that do not end in -2, -3 and so on',
        );
      }
      owners.set(path, instance);
    }
  }
}

/**
 * Throws if the later brokers' directories would not be on the same disk as the first broker's. They are created next to its
 * directory. If that is a mount point, such as a container's volume, they would be outside the volume and could be lost with the
 * container.
 */
export function expectSameDisk({ logDirs, metadataLogDir }: BrokerConfig, count: number): void {
  for (const path of new Set([...logDirs, metadataLogDir])) {
    if (!existsSync(path) || statSync(path).dev === statSync(dirname(path)).dev) continue;
    for (let instance = 2; instance <= count; instance++) {
      const sibling = instanceDirectory(path, instance);
      if (existsSync(sibling)) continue;
      throw new UsageError(
        `--brokers ${count}: ${path} is a mount point or a link to another disk, so ${sibling} would not be on that disk`,
        `move its contents to ${join(path, 'data')} and configure that directory, or create ${sibling} where you want it`,
      );
    }
  }
}
