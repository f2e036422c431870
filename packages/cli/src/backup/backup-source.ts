/**
 * The options with which the backup commands locate a backup, a restore point and the encryption key, and the conversion of their
 * failures into command errors.
 *
 * These commands read the object store directly, because they must work without a cluster. An optional broker configuration
 * supplies the store's URL, endpoint and credentials, and the key. If neither `--from` nor a configuration gives the URL, a
 * running cluster is asked for it.
 */
import type { Argv } from 'yargs';
import { errorMessageOf } from '@jackdaw/base';
import type { BrokerConfig, OpenPoint, Platform, PointChoice } from '@jackdaw/broker';
import { describeBackup } from '@jackdaw/client';
import { readTextFile, secretIn } from '@jackdaw/client/security';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { CommandError, UsageError } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import { flag, integer, repeated, text } from '../input/options.ts';
import { formatDuration } from '../input/quantities.ts';
import { consoleKeys, loadServerConfig } from '../server-config.ts';
import { connectionSettings } from '../settings.ts';
import { parseAt } from './point-time.ts';

export interface StoreArgs extends GlobalArgs {
  readonly config: string | undefined;
  readonly set: string[] | undefined;
  readonly from: string | undefined;
  readonly backup: string | undefined;
  readonly at: string | undefined;
}

export interface PointArgs extends StoreArgs {
  readonly point: number | undefined;
  readonly 'key-file': string | undefined;
}

export interface Source {
  readonly platform: Platform;
  readonly store: ReturnType<Platform['openStore']>;
  readonly configuredKey: string | null;
}

const storeHint = "give --from URL, or a broker's configuration with --config";
/**
 * Warn if the chosen restore point is this much older than the requested time. That suggests an outage of the backup, or a
 * mistaken time zone.
 */
const unusualGapMs = 600_000;

const maxNewestPointAgeMs = 86_400_000;

export function configOptions(yargs: Argv<GlobalArgs>): Argv<GlobalArgs & Pick<StoreArgs, 'config' | 'set'>> {
  return yargs
    .option('config', { ...text('config', "A broker's configuration, for the store and the key"), alias: 'c' })
    .option('set', repeated('Set any config, such as jackdaw.store.region=eu-west-1'));
}

export function storeOptions<Args>(yargs: Argv<Args>): Argv<Args & Pick<StoreArgs, 'from' | 'backup' | 'at'>> {
  return yargs
    .option('from', text('from', "The store: an s3://, az:// or gs:// URL, or a directory. The default is the cluster's"))
    .option('backup', text('backup', 'The id of the backup, if the store has several'))
    .option('at', text('at', 'The newest point up to this time, such as 14:05Z, 2030-01-31T14:05+01:00 or -2h'));
}

export function pointOptions<Args>(yargs: Argv<Args>): Argv<Args & Omit<PointArgs, keyof GlobalArgs | 'config' | 'set'>> {
  return storeOptions(yargs)
    .option('point', integer('point', 'The number of a restore point, instead of --at. The default is the newest', { min: 1 }))
    .option('key-file', text('key-file', 'A file with the encryption key. The default is jackdaw.backup.encryption.key'));
}

export const skipDamagedOption = flag('Continue past corrupt or missing objects, and list the records that are missing');

/**
 * Opens the backup's object store and runs `work` with it. If no store is specified, the cluster at the bootstrap servers is
 * asked for its store, unless `asksCluster` is false. Pass false when the backed-up cluster is presumed lost, so that any running
 * cluster must be a different one.
 */
export async function withSource<T>(
  args: StoreArgs,
  context: Context,
  work: (source: Source) => Promise<T>,
  { asksCluster = true } = {},
): Promise<T> {
  const { proxySetting } = connectionSettings(context.globals, context.env);
  const given = [...(proxySetting === undefined ? [] : [`jackdaw.http.proxy=${proxySetting}`]), ...(args.set ?? [])];
  const load = async (url: string | undefined): Promise<BrokerConfig> => {
    const set = [...given, 'jackdaw.backup.enable=false', ...(url === undefined ? [] : [`jackdaw.store.url=${url}`])];
    const noNode = { listeners: undefined, join: undefined, instance: undefined, 'advertised-listeners': undefined };
    const server = { 'node-id': undefined, 'data-dir': undefined, ...noNode, ...args, set };
    return (await loadServerConfig(server, context, { ignoredKeys: consoleKeys })).config;
  };
  let config = await load(args.from);
  if (config.store === null && asksCluster) config = await load(await storeOfCluster(context));
  if (config.store === null) throw new UsageError('no store specified', storeHint);
  const platform = await fromBroker('systemPlatform');
  const store = platform.openStore(config.store);
  try {
    return await work({ platform, store, configuredKey: config.view.string('jackdaw.backup.encryption.key') || null });
  } catch (error) {
    throw explainBackupFailure(error);
  } finally {
    store.close();
  }
}

export function withPoint<T>(
  args: PointArgs,
  context: Context,
  work: (point: OpenPoint) => Promise<T>,
  options: { asksCluster?: boolean; needsZone?: boolean } = {},
): Promise<T> {
  if (args.point !== undefined && args.at !== undefined) throw new UsageError('--at and --point cannot be combined');
  const atMs = parseAt(args.at, { warn: (message) => context.out.warn(message), needsZone: options.needsZone ?? false });
  const point: PointChoice['point'] = args.point === undefined ? { atMs } : { sequence: args.point };
  const withOpenPoint = async ({ platform, store, configuredKey }: Source): Promise<T> => {
    const encryptionKey = args['key-file'] === undefined ? configuredKey : readKey(args['key-file']);
    if (encryptionKey === null) {
      throw new UsageError('no encryption key specified', "give --key-file FILE, or a broker's configuration with --config");
    }
    const skipped = new Set<string>();
    const choice = { backupId: args.backup ?? null, point, encryptionKey };
    const open = await (await fromBroker('openPoint'))(store, platform, choice, ({ message }) => skipped.add(message));
    for (const message of skipped) context.out.warn(`${message}, and is ignored`);
    const gapMs = 'atMs' in point && point.atMs <= Date.now() ? point.atMs - open.header.timeMs : 0;
    if (gapMs > unusualGapMs) {
      context.out.warn(
        `the newest point up to ${new Date(open.header.timeMs + gapMs).toISOString()} is ${formatDuration(gapMs)} older`,
      );
    }
    return await work(open);
  };
  return withSource(args, context, withOpenPoint, options);
}

/** Returns the problem if the newest point was asked for, and is so old that the backup must have stopped. Otherwise null. */
export function stalePointProblem({ at, point }: PointArgs, { header }: OpenPoint): string | null {
  const ageMs = Date.now() - header.timeMs;
  if (at !== undefined || point !== undefined || ageMs <= maxNewestPointAgeMs) return null;
  return (
    `the newest point is ${formatDuration(ageMs)} old, which is over a day; check \`jackdaw backup status\`, ` +
    `or pass --point ${header.sequence} to test this point regardless of its age`
  );
}

export function pointFactsOf({ folder, header }: OpenPoint): [name: string, value: string][] {
  return [
    ['Backup', `${folder.backupId}, of cluster ${header.clusterId}`],
    ['Restore point', `${header.sequence}, at ${new Date(header.timeMs).toISOString()}`],
  ];
}

export function pointDataOf({ folder, header }: OpenPoint): { backupId: string; point: number; time: string } {
  return { backupId: folder.backupId, point: header.sequence, time: new Date(header.timeMs).toISOString() };
}

async function storeOfCluster(context: Context): Promise<string> {
  const noStore = (reason: string): UsageError =>
    new UsageError(`no store specified, and the cluster at ${context.bootstrap} ${reason}`, storeHint);
  const { store } = await context
    .connect()
    .then(describeBackup)
    .catch((error: unknown) => Promise.reject(noStore(`did not name one: ${errorMessageOf(error)}`)));
  if (store === null) throw noStore('has no backup');
  context.out.note(`the cluster's store is ${store}`);
  return store;
}

function readKey(path: string): string {
  try {
    return secretIn(readTextFile(path));
  } catch (error) {
    throw new UsageError(`--key-file: ${errorMessageOf(error)}`);
  }
}

function explainBackupFailure(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  if (error.name === 'BackupError' && 'code' in error && 'remedy' in error) {
    return new CommandError(String(error.code), error.message, { hint: String(error.remedy), cause: error });
  }
  if (error.name !== 'StoreError') return error;
  const hint = "check the store's URL, endpoint, region and credentials (docs/operate/object-storage.md)";
  return new CommandError('STORE', error.message, { hint, cause: error });
}
