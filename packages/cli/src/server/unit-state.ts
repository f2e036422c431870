/**
 * What a unit remembers between starts, and the check that a smaller unit abandons no replica or voter.
 *
 * The check reads only local files, because the brokers of this machine may be the whole cluster.
 */
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { CommandError, exitCodes } from '../failure.ts';
import { parseProperties } from '../input/properties.ts';
import { instanceDirectory } from '../server-instance.ts';
import { maxBrokers } from './broker-count.ts';

export interface UnitState {
  readonly brokers: number;
  /** The instances that were voters when they were last seen. */
  readonly voters: readonly number[];
}

type Directories = Pick<BrokerConfig, 'logDirs' | 'metadataLogDir'>;

const fileName = 'brokers.json';
const registrationFile = 'last-registration.json';
/** Directories that end in `-delete` or `-stray` no longer belong to a replica. */
const replicaDirectory = /-\d+(\.[\w-]+-future)?$/;

/** Returns the state of the last unit, or null if there was none. */
export function readUnitState(first: Directories): UnitState | null {
  const path = pathOf(first);
  if (!existsSync(path)) return null;
  try {
    const { brokers, voters } = JSON.parse(readFileSync(path, 'utf8')) as UnitState;
    if (Number.isInteger(brokers) && brokers >= 1 && brokers <= maxBrokers && Array.isArray(voters)) return { brokers, voters };
  } catch {
    // The state file is damaged, but its existence shows that several brokers ran here. Infer their number from the directories.
  }
  return { brokers: highestFormattedInstance(first), voters: [] };
}

/** Writes the state next to the first broker's data. Never throws, because a unit must keep running if that disk fails. */
export function saveUnitState(first: Directories, state: UnitState): boolean {
  const path = pathOf(first);
  try {
    writeFileSync(`${path}.tmp`, `${JSON.stringify(state)}\n`, { flush: true });
    renameSync(`${path}.tmp`, path);
    return true;
  } catch {
    return false;
  }
}

/** Returns the highest instance that has data in the first one's cluster, whether a unit or `--instance` started it. */
export function highestFormattedInstance(first: Directories): number {
  const clusterId = metaOf(first, 1)?.get('cluster.id');
  for (let instance = maxBrokers; instance > 1; instance--) {
    const meta = metaOf(first, instance);
    if (meta !== null && (clusterId === undefined || meta.get('cluster.id') === clusterId)) return instance;
  }
  return 1;
}

/** Returns the node id in an instance's directories, or null if they are new. */
export function storedNodeId(first: Directories, instance: number): number | null {
  const id = Number(metaOf(first, instance)?.get('node.id'));
  return Number.isInteger(id) ? id : null;
}

export function storedClusterId(first: Directories, instance: number): string | null {
  return metaOf(first, instance)?.get('cluster.id') ?? null;
}

/** Returns the ids that `server format` wrote to a file of initial voters. The broker reports a damaged file. */
export function initialVoterIds(path: string): number[] {
  try {
    return (JSON.parse(readFileSync(path, 'utf8')) as { voters: { id: number }[] }).voters.map(({ id }) => id);
  } catch {
    return [];
  }
}

/** Returns the lowest instance after the first that has a replica or has registered with a cluster, or null. */
export function firstUsedInstance({ logDirs }: Directories): number | null {
  for (let instance = 2; instance <= maxBrokers; instance++) {
    const entries = logDirs.flatMap((path) => entriesOf(instanceDirectory(path, instance)));
    if (entries.some((name) => name === registrationFile || replicaDirectory.test(name))) return instance;
  }
  return null;
}

export function directoriesOf({ logDirs, metadataLogDir }: Directories): string {
  return [...new Set([...logDirs, metadataLogDir])].join(',');
}

/**
 * Whether starting this broker would form a new cluster: it is the sole voter and has no metadata yet. Being formatted makes no
 * difference.
 */
export function wouldFormCluster(config: BrokerConfig): boolean {
  const isSoleVoter = config.voters.length === 1 && config.voters[0]?.id === config.nodeId && config.mustJoin !== true;
  return isSoleVoter && !existsSync(join(config.metadataLogDir, 'raft', 'CURRENT'));
}

/** Throws if a broker that the supervisor restarts would come back as a different broker, and abandon its replicas. */
export function expectSameBroker(
  config: BrokerConfig,
  before: { readonly directories: string; readonly hasServed: boolean },
): void {
  const directories = directoriesOf(config);
  if (directories !== before.directories) {
    throw new CommandError('CONFIG', `its directories have changed from ${before.directories} to ${directories}`, {
      hint: 'undo the change to the config, or restart the whole unit',
    });
  }
  if (before.hasServed && wouldFormCluster(config)) {
    throw new CommandError('CONFIG', `its data has disappeared from ${directories}, and it would form a new, empty cluster`, {
      hint: "mount or restore that directory. If the cluster has other voters, restart the unit with --join and one's address",
    });
  }
  if (before.hasServed && !config.view.isSet('node.id') && storedNodeId(config, 1) === null) {
    throw new CommandError(
      'CONFIG',
      `its data has disappeared from ${directories}, and with it the node id that the cluster assigned`,
      {
        hint: 'mount the disk again, or restart the whole unit to let this instance join under a new id',
      },
    );
  }
}

/** Throws if an instance above `count` still has replicas or a vote. Otherwise returns the node ids of those instances. */
export function expectDrained(first: Directories, count: number, last: UnitState): number[] {
  const leaving = Array.from({ length: Math.max(0, last.brokers - count) }, (_unused, index) => count + 1 + index).flatMap(
    (instance) => {
      const nodeId = storedNodeId(first, instance);
      const directories = first.logDirs.map((path) => instanceDirectory(path, instance));
      const replicas = directories.flatMap(entriesOf).filter((name) => replicaDirectory.test(name)).length;
      return nodeId === null ? [] : [{ nodeId, directories, replicas, isVoter: last.voters.includes(instance) }];
    },
  );
  const needed = leaving.filter(({ replicas, isVoter }) => replicas > 0 || isVoter);
  if (needed.length === 0) return leaving.map(({ nodeId }) => nodeId);
  const reasons = needed.map(({ nodeId, replicas, isVoter }) => {
    const parts = [...(replicas > 0 ? [`still has ${replicas} replica(s)`] : []), ...(isVoter ? ['is still a voter'] : [])];
    return `broker ${nodeId} ${parts.join(' and ')}`;
  });
  const steps = [
    `\`jackdaw broker drain ${leaving.map(({ nodeId }) => nodeId).join(' ')} --watch\``,
    ...needed.filter(({ isVoter }) => isVoter).map(({ nodeId }) => `\`jackdaw quorum remove ${nodeId}\``),
  ];
  const directories = needed.flatMap((broker) => broker.directories).join(', ');
  throw new CommandError(
    'NOT_DRAINED',
    `this machine ran ${last.brokers} brokers and cannot run only ${count}: ${reasons.join('; ')}`,
    {
      hint:
        `start with --brokers ${last.brokers}, run ${steps.join(' and ')}, and then restart with --brokers ${count}. ` +
        `If these brokers were already removed from the cluster, delete ${directories}`,
      exitCode: exitCodes.usage,
    },
  );
}

function pathOf({ logDirs, metadataLogDir }: Directories): string {
  return join(logDirs[0] ?? metadataLogDir, fileName);
}

function metaOf({ logDirs, metadataLogDir }: Directories, instance: number): Map<string, string> | null {
  for (const directory of [...logDirs, metadataLogDir]) {
    try {
      return parseProperties(readFileSync(join(instanceDirectory(directory, instance), 'meta.properties'), 'utf8'));
    } catch {
      // The directory is new, or its disk has failed. The broker reports the latter.
    }
  }
  return null;
}

function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
