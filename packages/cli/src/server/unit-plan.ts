/**
 * Decides how many brokers `server start` runs, and validates the config of each before any of them starts.
 */
import { existsSync, statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { loadServerConfig, type GoodConfig, type ServerArgs } from '../server-config.ts';
import { configuredPorts, instanceDirectory, instanceSettings, unitPortShift } from '../server-instance.ts';
import { automaticCount, checkMachineSize, type RequestedBrokers } from './broker-count.ts';
import {
  directoriesOf,
  expectDrained,
  firstInstanceWithReplicas,
  highestFormattedInstance,
  readUnitState,
  storedNodeId,
  type UnitState,
} from './unit-state.ts';

export interface PlannedBroker {
  readonly instance: number;
  /** Null if the cluster will assign the id. */
  readonly nodeId: number | null;
  /** Whether the broker has never started. */
  readonly isNew: boolean;
  readonly wasVoter: boolean;
  readonly directories: string;
  readonly config: BrokerConfig;
}

export interface UnitPlan {
  /** The config as it was given. */
  readonly config: BrokerConfig;
  readonly brokers: readonly PlannedBroker[];
  readonly isShrinking: boolean;
  readonly warnings: readonly string[];
}

export interface UnitArgs extends ServerArgs {
  readonly brokers: RequestedBrokers | undefined;
}

const maxPort = 65_535;

/** Returns null with `--instance`, which leaves it to the operator to run the machine's other brokers. */
export async function planUnit(args: UnitArgs, context: Context, { config }: GoodConfig): Promise<UnitPlan | null> {
  if (args.instance !== undefined) {
    if (args.instance === 1) expectNoSecondCluster(config);
    if (args.brokers === undefined) return null;
    throw new UsageError('--brokers cannot be combined with --instance', '--brokers N runs the instances 1 to N');
  }
  const size = { cores: availableParallelism(), memoryBytes: (await fromBroker('machineMemoryBytes'))() };
  // A unit takes over from `--instance`. A plain single broker does not, because the other instances may run beside it.
  const last = lastState(config, args.brokers !== undefined && args.brokers !== 1);
  const automatic = config.roles.broker ? Math.max(automaticCount(size), last.brokers) : 1;
  const count = args.brokers === 'auto' ? automatic : (args.brokers ?? 1);
  const dropped = expectDrained(config, count, last);
  const warnings = checkMachineSize(count, size);
  const isShrinking = count < last.brokers;
  for (const id of dropped) {
    warnings.push(`broker ${id} no longer runs on this machine; unregister it with \`jackdaw broker remove ${id}\``);
  }
  if (count > 1) expectUsable(config, count);
  if (count > 1) expectFirstHasData(config);
  const brokers: PlannedBroker[] = [];
  for (let instance = 1; instance <= count; instance++) {
    const own = count === 1 ? config : (await loadServerConfig(args, context, instance)).config;
    const storedId = storedNodeId(config, instance);
    const isIdKnown = own.view.isSet('node.id') || (storedId === null && own.voters.length > 0);
    const nodeId = isIdKnown ? own.nodeId : storedId;
    if (storedId === null && instance <= last.brokers && last.brokers > 1) warnings.push(lostDataWarning(instance, own, nodeId));
    const wasVoter = last.voters.includes(instance);
    brokers.push({ instance, nodeId, isNew: storedId === null, wasVoter, directories: directoriesOf(own), config: own });
  }
  expectSeparateDirectories(brokers);
  expectOwnIds(config, brokers);
  if (count > 1) expectSameDisk(config, count);
  return { config, brokers, isShrinking, warnings };
}

function lostDataWarning(instance: number, { logDirs }: BrokerConfig, nodeId: number | null): string {
  const outcome =
    nodeId === null
      ? 'it joins under a new id, and the replicas of its former id stay offline until you drain and remove that broker'
      : 'it can restore only the partitions that have a replica on another broker';
  const problem = `instance ${instance} ran before, but ${logDirs.join(',')} is empty`;
  return `${problem}: ${outcome}. If a disk is not mounted, stop and mount it`;
}

/** Returns the brokers that ran last time. Without a record of a unit, these are the ones that `--instance` started, if any. */
function lastState(config: BrokerConfig, includesInstances: boolean): UnitState {
  const saved = readUnitState(config);
  if (saved === null && !includesInstances) return { brokers: 1, voters: [] };
  const highest = highestFormattedInstance(config);
  // A start that failed may have recorded brokers that never existed.
  if (saved !== null) return { ...saved, brokers: Math.min(saved.brokers, highest) };
  const instances = Array.from({ length: highest }, (_unused, index) => index + 1);
  const voters = instances.filter((instance) => instanceSettings(config, instance).has('controller.quorum.auto.join.enable'));
  return { brokers: highest, voters };
}

function expectUsable(config: BrokerConfig, count: number): void {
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

/** A sole voter without data would form a new, empty cluster, which the other instances could not join. */
function expectFirstHasData(config: BrokerConfig): void {
  const highest = highestFormattedInstance(config);
  if (!wouldFormCluster(config) || highest === 1) return;
  throw new UsageError(
    `${directoriesOf(config)} is empty, but instance ${highest} has data: instance 1 would form a new cluster`,
    "mount or restore that directory, or add --join with another voter's address if the cluster has one; " +
      "for a new cluster, move the other instances' directories away",
  );
}

/** Separate instances of a new cluster start in any order, so only replicas show that the cluster already exists. */
function expectNoSecondCluster(config: BrokerConfig): void {
  const other = wouldFormCluster(config) ? firstInstanceWithReplicas(config) : null;
  if (other === null) return;
  throw new UsageError(
    `${directoriesOf(config)} is empty, but instance ${other} has replicas: instance 1 would form a second cluster`,
    'add --join HOST:PORT with the controller listener of a running instance; ' +
      "for a new cluster, move the other instances' directories away",
  );
}

function wouldFormCluster(config: BrokerConfig): boolean {
  const isSoleVoter = config.bootstrapServers.length === 0 && config.voters.every(({ id }) => id === config.nodeId);
  return isSoleVoter && storedNodeId(config, 1) === null;
}

function expectOwnIds({ voters }: BrokerConfig, brokers: readonly PlannedBroker[]): void {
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

function expectSeparateDirectories(brokers: readonly PlannedBroker[]): void {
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
 * The other brokers' directories are siblings of the first one's. If that is a mount point, such as a container's volume, they
 * would be created on the disk below it, and could be lost with the container.
 */
function expectSameDisk({ logDirs, metadataLogDir }: BrokerConfig, count: number): void {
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
