/**
 * `jackdaw dev down`: stops every broker. With --clean, also deletes their data.
 */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { retryIfDenied, removeFile, removeTree } from '@jackdaw/log/system-files';
import { defineCommand, type Context } from '../../command.ts';
import { stopBroker } from '../../dev/broker-process.ts';
import { removeBrokerData } from '../../dev/data-removal.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { stateOf } from '../../dev/process-identity.ts';
import { removeSecurity } from '../../dev/security.ts';
import type { DevBroker, DevState } from '../../dev/state-format.ts';
import { changeState, devDirectory, expectState, originalOf, readState, updateBroker } from '../../dev/state.ts';
import { CommandError } from '../../failure.ts';
import { confirm } from '../../input/confirm.ts';
import { flag, text } from '../../input/options.ts';
import { formatBytes } from '../../input/quantities.ts';
import { withProgress } from '../../output/progress.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('data-dir', text('data-dir', "The cluster's data directory"))
      .option('clean', flag("Also delete the brokers' data and logs")),
  run: async (args, context) => {
    const found = clusterDirectory(args['data-dir'], context);
    const directory = args.clean ? expectNamed(found, devDirectory(args['data-dir'], context.env)) : found;
    const state = expectState(directory);
    const original = originalOf(directory, state);
    if (original !== undefined) context.out.note(`this is a copy of ${original}, whose brokers are not affected`);
    if (args.clean) await confirmRemoval(context, directory, state);
    const live = state.brokers.filter((broker) => stateOf(broker.process) !== 'stopped');
    await withProgress(context.out, `stopping ${live.length} broker(s)`, async () => {
      const ends = await Promise.all(live.map((broker) => stopBroker(broker)));
      ends.forEach((end, i) => {
        if (end === 'killed') context.out.warn(`broker ${live[i]?.id} did not stop in time and was killed`);
      });
    });
    for (const broker of live) updateBroker(directory, broker.id, { process: null });
    // In a copy, this write also drops the copied locks, which name the original's brokers.
    if (original === undefined || args.clean) changeState(directory, (latest) => ({ ...latest, upPid: undefined }));
    if (args.clean) {
      // Delete only what `dev up` created, in case the directory contains other files.
      await removeBrokerData(state.brokers);
      if (/^dev-[\w-]+$/.test(state.clusterId)) retryIfDenied(() => removeTree(join(directory, 'store', state.clusterId)));
      const left = removeSecurity(directory);
      if (left !== null) context.out.note(`kept unrelated files in ${left}`);
      retryIfDenied(() => removeFile(join(directory, 'dev.json')));
    }
    context.out.note(`${live.length} broker(s) stopped${args.clean ? ', data removed' : ''}`);
  },
});

/**
 * Returns the directory to clean. Only the default or an explicitly named cluster may be deleted, never one found by searching.
 */
function expectNamed(found: string, usual: string): string {
  if (found === usual || readState(usual) !== undefined) return usual;
  const hint = 'to remove that one, run `jackdaw dev down --clean`';
  throw new CommandError('NO_CLUSTER', `there is no development cluster in ${usual}, but there is one in ${found}`, { hint });
}

/** Asks for confirmation unless the cluster has only internal topics. */
async function confirmRemoval(context: Context, directory: string, { brokers }: DevState): Promise<void> {
  const { topics, text } = contentsOf(brokers);
  const warning = `the data of ${brokers.length} broker(s) in ${directory} will be permanently deleted: ${text}`;
  if (topics.length === 0) return context.out.note(warning);
  await confirm(context, { warning, answer: 'yes' });
}

interface Contents {
  /** The topic names, excluding internal topics. */
  readonly topics: readonly string[];
  /** A summary of the topic count and disk usage. */
  readonly text: string;
}

/** Summarizes the cluster's data, for the warning shown before it is deleted. */
function contentsOf(brokers: readonly DevBroker[]): Contents {
  const topics = new Set<string>();
  let bytes = 0;
  for (const { dataDir } of brokers) {
    for (const name of namesIn(dataDir)) {
      const topic = /^(?!__)([A-Za-z0-9._-]+)-\d+$/.exec(name)?.[1];
      if (topic !== undefined) topics.add(topic);
    }
    bytes += diskSpaceOf(dataDir);
  }
  const sorted = [...topics].toSorted();
  return { topics: sorted, text: `${sorted.length} topic(s), ${formatBytes(bytes)}` };
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** Returns disk usage from allocated blocks, because index files are sparse. Files deleted during the scan count as zero. */
function diskSpaceOf(path: string): number {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (stat === undefined) return 0;
  const own = stat.blocks === undefined ? stat.size : stat.blocks * 512;
  return stat.isDirectory() ? namesIn(path).reduce((sum, name) => sum + diskSpaceOf(join(path, name)), own) : own;
}
