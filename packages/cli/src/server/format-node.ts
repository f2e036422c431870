/**
 * Formats a node's data directories, for `jackdaw server format` and `kafka-storage format`.
 *
 * The default cluster id is the one that `server start` would derive, which is the same on all nodes with the same voters.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dataDirectoryMode } from '@jackdaw/base';
import type { BrokerConfig } from '@jackdaw/broker';
import { removeFile } from '@jackdaw/log/system-files';
import { fromBroker } from '../broker-package.ts';
import { randomClusterId } from '../cluster-id.ts';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import { initialFeatures } from '../format-features.ts';
import { firstVoters, type FirstVoter, type VoterArgs } from '../format-voters.ts';
import { parseProperties } from '../input/properties.ts';
import { consoleKeys, loadServerConfig, type ServerArgs } from '../server-config.ts';
import { expectNoKafkaData } from './kafka-data.ts';
import { expectMounted } from './known-volumes.ts';

export interface FormatArgs extends ServerArgs, VoterArgs {
  readonly 'cluster-id': string | undefined;
  readonly 'ignore-formatted': boolean;
  readonly 'add-scram': readonly string[] | undefined;
  readonly 'release-version': string | undefined;
  readonly feature: readonly string[] | undefined;
}

export interface FormattedNode {
  readonly config: BrokerConfig;
  readonly clusterId: string;
  readonly directories: readonly { readonly dir: string; readonly isNew: boolean }[];
  readonly voters: readonly FirstVoter[] | null;
  /** The chosen feature levels. Every other feature gets its highest level. */
  readonly levels: ReadonlyMap<string, number>;
}

export async function formatNode(args: FormatArgs, context: Context): Promise<FormattedNode> {
  const given = args['cluster-id'];
  // As in Kafka, a script may format the directories before it installs the certificates and logins.
  const options = { skipsSecurityChecks: true, ignoredKeys: consoleKeys };
  const { config } = await loadServerConfig(args, context, options);
  expectNoKafkaData(config);
  expectMounted(config, context.env);
  if (given !== undefined) {
    // Validate the id with the same rules as the `cluster.id` config.
    await loadServerConfig({ ...args, set: [...(args.set ?? []), `cluster.id=${given}`] }, context, options);
    if (config.clusterId !== null && config.clusterId !== given) {
      const message = `--cluster-id ${given} conflicts with cluster.id=${config.clusterId} in the configuration`;
      throw new CommandError('OTHER_CLUSTER', message, { hint: 'they must match; remove one of them' });
    }
  }
  const voters = await firstVoters(args, config);
  if (args.standalone && voters === null) context.out.warn('--standalone has no effect, because controller.quorum.voters is set');
  if (args.standalone && (args.instance ?? 1) > 1)
    context.out.warn(`with --standalone, instance ${args.instance} forms its own cluster, and cannot run under --brokers`);
  const directories = config.logDirs.map((dir) => ({ dir, existing: readMeta(dir) }));
  const formatted = directories.find(({ existing }) => existing !== undefined)?.existing?.get('cluster.id');
  const clusterId = given ?? config.clusterId ?? formatted ?? (await idOfVoters(config, voters)) ?? randomClusterId();
  // Validate all directories before writing anything.
  const users = await usersOf(args['add-scram'] ?? [], config, context);
  const hasStaticVoters = voters === null && config.voters.length > 0;
  const levels = initialFeatures({ release: args['release-version'], features: args.feature ?? [], hasStaticVoters });
  for (const { dir, existing } of directories) {
    if (existing === undefined) continue;
    expectSame(existing, { dir, clusterId, nodeId: config.nodeId, mayExist: args['ignore-formatted'] });
  }
  for (const { dir, existing } of directories) {
    const directoryId = dir === voterDirectory(config) ? ownDirectoryId(config, voters) : null;
    if (existing === undefined) writeMeta(dir, { clusterId, nodeId: config.nodeId, directoryId });
  }
  if (users !== null) writeUsers(config.metadataLogDir, users);
  const isNew = directories.some(({ existing }) => existing === undefined);
  if (voters !== null && isNew) await writeVoters(config.metadataLogDir, voters);
  if (levels.size > 0) await writeFeatures(config.metadataLogDir, levels, context);
  return {
    config,
    clusterId,
    directories: directories.map(({ dir, existing }) => ({ dir, isNew: existing === undefined })),
    voters,
    levels,
  };
}

/** Derives the cluster id from the voters, so that all nodes configured with the same voters get the same id. */
async function idOfVoters(config: BrokerConfig, voters: readonly FirstVoter[] | null): Promise<string | null> {
  if (voters !== null && voters.length > 1) return (await fromBroker('clusterIdOf'))(voters);
  return (await fromBroker('clusterIdOfConfig'))(config);
}

/** Returns the directory whose id identifies this voter in Kafka's tools. */
function voterDirectory({ logDirs, metadataLogDir }: BrokerConfig): string | undefined {
  return logDirs.includes(metadataLogDir) ? metadataLogDir : logDirs[0];
}

function ownDirectoryId({ nodeId }: BrokerConfig, voters: readonly FirstVoter[] | null): string | null {
  return voters?.find(({ id }) => id === nodeId)?.directoryId ?? null;
}

async function writeVoters(directory: string, voters: readonly FirstVoter[]): Promise<void> {
  mkdirSync(directory, { recursive: true, mode: dataDirectoryMode });
  writeFileSync(join(directory, await fromBroker('initialVotersFile')), (await fromBroker('initialVotersText'))(voters));
}

/** Scripts often format before every start, so a node that has already run gets only a warning. */
async function writeFeatures(directory: string, levels: ReadonlyMap<string, number>, context: Context): Promise<void> {
  if (existsSync(join(directory, 'raft'))) {
    return context.out.warn('this node already belongs to a cluster, which keeps its levels; see `jackdaw cluster features`');
  }
  mkdirSync(directory, { recursive: true, mode: dataDirectoryMode });
  writeFileSync(join(directory, await fromBroker('initialFeaturesFile')), (await fromBroker('initialFeaturesText'))(levels));
}

interface FirstUsers {
  readonly fileName: string;
  readonly content: Uint8Array;
}

/** Encodes the `--add-scram` users, or returns null if there are none. Throws if the node already belongs to a cluster. */
async function usersOf(given: readonly string[], config: BrokerConfig, context: Context): Promise<FirstUsers | null> {
  if (given.length === 0) return null;
  if (existsSync(join(config.metadataLogDir, 'raft')))
    throw new CommandError(
      'ALREADY_FORMATTED',
      '--add-scram applies only to a new cluster, and this node already belongs to one',
      {
        hint: 'use `jackdaw user create` on the running cluster',
      },
    );
  if (!config.roles.controller)
    context.out.warn('--add-scram has no effect on this node; pass it when you format the controllers');
  if (given.some((text) => /[[,]\s*password=/.test(text)))
    context.out.warn('a password in --add-scram is visible to other users of this machine; use password-file=FILE instead');
  const [encode, fileName] = [await fromBroker('firstUsers'), await fromBroker('firstUsersFile')];
  return { fileName, content: await encode(given) };
}

function writeUsers(directory: string, { fileName, content }: FirstUsers): void {
  mkdirSync(directory, { recursive: true, mode: dataDirectoryMode });
  const path = join(directory, fileName);
  // Remove any existing file first, because overwriting it would keep its possibly permissive mode.
  removeFile(path);
  writeFileSync(path, content, { mode: 0o600, flag: 'wx' });
}

interface Expected {
  readonly dir: string;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly mayExist: boolean;
}

function expectSame(existing: ReadonlyMap<string, string>, { dir, clusterId, nodeId, mayExist }: Expected): void {
  const was = `cluster ${existing.get('cluster.id') ?? '?'}, node ${existing.get('node.id') ?? '?'}`;
  const isSame = existing.get('cluster.id') === clusterId && existing.get('node.id') === String(nodeId);
  if (isSame && mayExist) return;
  if (isSame)
    throw new CommandError('ALREADY_FORMATTED', `${dir} is already formatted (${was})`, {
      hint: 'use --ignore-formatted to skip it',
    });
  throw new CommandError('OTHER_CLUSTER', `${dir} belongs to ${was}, not to cluster ${clusterId}, node ${nodeId}`, {
    hint: 'choose another data directory, or remove this one if its data is not needed',
  });
}

export function readMeta(dir: string): Map<string, string> | undefined {
  const file = join(dir, 'meta.properties');
  return existsSync(file) ? parseProperties(readFileSync(file, 'utf8')) : undefined;
}

function writeMeta(
  dir: string,
  { clusterId, nodeId, directoryId }: { clusterId: string; nodeId: number; directoryId: string | null },
): void {
  mkdirSync(dir, { recursive: true, mode: dataDirectoryMode });
  const lines = ['version=1', `cluster.id=${clusterId}`, `node.id=${nodeId}`, `directory.id=${directoryId ?? randomClusterId()}`];
  writeFileSync(join(dir, 'meta.properties'), `${lines.join('\n')}\n`, { flag: 'wx' });
}
