/**
 * The options with which commands find a backup, a restore point and the key, and the translation of their failures.
 *
 * These commands read the store directly, because they must work without a cluster. A broker's configuration is optional, and
 * supplies the store's URL, its endpoint and credentials, and the key.
 */
import { readFileSync } from 'node:fs';
import type { Argv } from 'yargs';
import { errorMessageOf } from '@jackdaw/base';
import type { OpenPoint, Platform, PointChoice } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { CommandError, UsageError } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import { integer, repeated, text } from '../input/options.ts';
import { formatDuration, parseTimestamp } from '../input/quantities.ts';
import { loadServerConfig } from '../server-config.ts';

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

const dayMs = 86_400_000;
/** A point this much older than the requested time suggests an outage of the backup, or a mistaken time zone. */
const unusualGapMs = 600_000;

export function configOptions(yargs: Argv<GlobalArgs>): Argv<GlobalArgs & Pick<StoreArgs, 'config' | 'set'>> {
  return yargs
    .option('config', { ...text('config', "A broker's configuration, for the store and the key"), alias: 'c' })
    .option('set', repeated('Set any config, such as jackdaw.store.region=eu-west-1'));
}

export function storeOptions<Args>(yargs: Argv<Args>): Argv<Args & Pick<StoreArgs, 'from' | 'backup' | 'at'>> {
  return yargs
    .option('from', text('from', 'The store: s3://BUCKET/PREFIX or a directory. The default is jackdaw.store.url'))
    .option('backup', text('backup', 'The id of the backup, if the store has several'))
    .option('at', text('at', 'The newest point up to this time, in UTC: 14:05, 2030-01-31T14:05 or -2h'));
}

export function pointOptions<Args>(yargs: Argv<Args>): Argv<Args & Omit<PointArgs, keyof GlobalArgs | 'config' | 'set'>> {
  return storeOptions(yargs)
    .option('point', integer('point', 'The number of a restore point, instead of --at. The default is the newest', { min: 1 }))
    .option('key-file', text('key-file', 'A file with the encryption key. The default is jackdaw.backup.encryption.key'));
}

/** A time of day means its most recent occurrence. Without a time, there is no limit. */
export function parseAt(given: string | undefined, nowMs = Date.now()): number {
  if (given === undefined || given === 'latest') return Infinity;
  if (!/^\d{1,2}:\d\d/.test(given)) return parseTimestamp(given, '--at');
  const today = new Date(nowMs).toISOString().slice(0, 10);
  const timeMs = parseTimestamp(`${today}T${given.replace(/^(?=\d:)/, '0')}`, '--at');
  return timeMs - Math.ceil((timeMs - nowMs) / dayMs) * dayMs;
}

export async function withSource<T>(args: StoreArgs, context: Context, work: (source: Source) => Promise<T>): Promise<T> {
  const set = [...(args.set ?? []), 'jackdaw.backup.enable=false'];
  if (args.from !== undefined) set.push(`jackdaw.store.url=${args.from}`);
  const noNode = { listeners: undefined, join: undefined, instance: undefined, 'advertised-listeners': undefined };
  const { config } = await loadServerConfig({ 'node-id': undefined, 'data-dir': undefined, ...noNode, ...args, set }, context);
  if (config.store === null)
    throw new UsageError('no store specified', "give --from URL, or a broker's configuration with --config");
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

export function withPoint<T>(args: PointArgs, context: Context, work: (point: OpenPoint) => Promise<T>): Promise<T> {
  if (args.point !== undefined && args.at !== undefined) throw new UsageError('--at and --point cannot be combined');
  const point: PointChoice['point'] = args.point === undefined ? { atMs: parseAt(args.at) } : { sequence: args.point };
  return withSource(args, context, async ({ platform, store, configuredKey }) => {
    const encryptionKey = args['key-file'] === undefined ? configuredKey : readKey(args['key-file']);
    if (encryptionKey === null) {
      throw new UsageError('no encryption key specified', "give --key-file FILE, or a broker's configuration with --config");
    }
    const skipped = new Set<string>();
    const choice = { backupId: args.backup ?? null, point, encryptionKey };
    const open = await (await fromBroker('openPoint'))(store, platform, choice, ({ message }) => skipped.add(message));
    for (const message of skipped) context.out.warn(`${message}, and is ignored`);
    const gapMs = 'atMs' in point && point.atMs < Infinity ? point.atMs - open.header.timeMs : 0;
    if (gapMs > unusualGapMs) {
      context.out.warn(
        `the newest point up to ${new Date(open.header.timeMs + gapMs).toISOString()} is ${formatDuration(gapMs)} older`,
      );
    }
    return await work(open);
  });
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

function readKey(path: string): string {
  try {
    return readFileSync(path, 'utf8');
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
  const hint = "check the store's URL, endpoint, region and credentials (docs/object-storage.md)";
  return new CommandError('STORE', error.message, { hint, cause: error });
}
