/**
 * Decides how many brokers `server start` runs, and validates the config of each before any of them starts.
 */
import { availableParallelism } from 'node:os';
import type { BrokerConfig } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { loadServerConfig, type GoodConfig, type ServerArgs } from '../server-config.ts';
import { instanceSettings } from '../server-instance.ts';
import { automaticCount, checkMachineSize, type RequestedBrokers } from './broker-count.ts';
import {
  expectFirstHasData,
  expectNoSecondCluster,
  expectOneCluster,
  expectOwnIds,
  expectSameDisk,
  expectSeparateDirectories,
  expectStoredIds,
  expectUsable,
} from './unit-checks.ts';
import {
  directoriesOf,
  expectDrained,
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

/** Returns null with `--instance`, which leaves it to the operator to run the machine's other brokers. */
export async function planUnit(args: UnitArgs, context: Context, { config }: GoodConfig): Promise<UnitPlan | null> {
  if (args.instance !== undefined) {
    if (args.instance === 1) expectNoSecondCluster(config);
    if (args.brokers === undefined) return null;
    throw new UsageError('--brokers cannot be combined with --instance', '--brokers N runs the instances 1 to N');
  }
  const size = { cores: availableParallelism(), memoryBytes: (await fromBroker('machineMemoryBytes'))() };
  // When several brokers are requested, count those that were started with `--instance` as the previous run. For a plain single
  // broker do not, because the other instances may still be running beside it.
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
  else if (args.brokers !== undefined) expectNoSecondCluster(config);
  const brokers: PlannedBroker[] = [];
  for (let instance = 1; instance <= count; instance++) {
    const own = count === 1 ? config : (await loadServerConfig(args, context, { unitInstance: instance })).config;
    const storedId = storedNodeId(config, instance);
    const isIdKnown = own.view.isSet('node.id') || (storedId === null && own.voters.length > 0);
    const nodeId = isIdKnown ? own.nodeId : storedId;
    if (storedId === null && instance <= last.brokers && last.brokers > 1) warnings.push(lostDataWarning(instance, own, nodeId));
    const wasVoter = last.voters.includes(instance);
    brokers.push({ instance, nodeId, isNew: storedId === null, wasVoter, directories: directoriesOf(own), config: own });
  }
  expectSeparateDirectories(brokers);
  expectOwnIds(config, brokers);
  expectStoredIds(config, brokers);
  expectOneCluster(config, brokers, await fromBroker('initialVotersFile'));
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

/**
 * Returns how many brokers ran on this machine last time, and which were voters. If `--brokers` has saved no state and
 * `includesInstances` is set, this is inferred from the directories of brokers that were started with `--instance`.
 */
function lastState(config: BrokerConfig, includesInstances: boolean): UnitState {
  const saved = readUnitState(config);
  if (saved === null && !includesInstances) return { brokers: 1, voters: [] };
  const highest = highestFormattedInstance(config);
  // Cap the saved count at the directories that exist, because a failed start may have recorded brokers that were never created.
  if (saved !== null) return { ...saved, brokers: Math.min(saved.brokers, highest) };
  const instances = Array.from({ length: highest }, (_unused, index) => index + 1);
  const voters = instances.filter((instance) => instanceSettings(config, instance).has('controller.quorum.auto.join.enable'));
  return { brokers: highest, voters };
}
