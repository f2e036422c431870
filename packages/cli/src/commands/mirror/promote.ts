/**
 * `jackdaw mirror promote`: stops mirroring topics and makes them writable. Waits until all source records have been copied,
 * unless `--now` accepts losing the remainder.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  alterConfigs,
  describeConfigs,
  mirroredTopics,
  mirrorLag,
  problemOf,
  type Cluster,
  type MirroredTopic,
  type Outcome,
} from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { confirm } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { expectMirror } from '../../mirror/change-mirror.ts';
import { printOutcomes } from '../../outcomes.ts';
import { shellQuote } from '../../invocation.ts';

const intervalMs = 300;
const remindMs = 5_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .positional('topics', { type: 'string', array: true, describe: 'Only these topics, by their names in this cluster' })
      .option('now', flag('Promote immediately; records that have not been copied are lost')),
  run: async (args, context) => {
    const cluster = await context.connect();
    await expectMirror(cluster, args.name);
    const named = args.topics ?? [];
    const copied = await mirroredTopics(cluster, args.name, named.length === 0 ? undefined : named);
    const topics = chosen(copied, named, args.name);
    if (args.now) await confirmLoss(context, topics);
    else await expectRunning(cluster, args.name);
    const outcomes = await Promise.all(topics.map(({ topic }) => end(cluster, topic, args.now ? 'promoting' : 'finishing')));
    const begun = outcomes.filter(({ error }) => error === undefined).map(({ name }) => name);
    await waitUntilPromoted(context, cluster, { mirror: args.name, topics: begun });
    return printOutcomes(context.out, outcomes, { done: 'open to clients' });
  },
});

function chosen(copied: readonly MirroredTopic[], names: readonly string[], mirror: string): readonly MirroredTopic[] {
  const missing = names.find((name) => !copied.some(({ topic }) => topic === name));
  if (missing !== undefined) throw new CommandError('RESOURCE_NOT_FOUND', `mirror ${mirror} does not copy topic ${missing}`);
  if (copied.length === 0) throw new CommandError('RESOURCE_NOT_FOUND', `mirror ${mirror} has no topics`);
  return names.length === 0 ? copied : copied.filter(({ topic }) => names.includes(topic));
}

/** Throws if the mirror is paused, because it would never catch up with the source. */
async function expectRunning(cluster: Cluster, mirror: string): Promise<void> {
  const [configs] = await describeConfigs(cluster, [{ type: 'mirror', name: mirror }], { keys: ['mirror.state'] });
  if (configs?.entries[0]?.value !== 'paused') return;
  throw new CommandError('MIRROR_PAUSED', `mirror ${mirror} is paused, so it cannot copy the remaining records`, {
    hint: `run \`jackdaw mirror resume ${shellQuote(mirror)}\`, or pass --now to promote without them`,
  });
}

async function confirmLoss(context: Context, topics: readonly MirroredTopic[]): Promise<void> {
  const lines = topics.flatMap(({ topic, partitions }) =>
    partitions.flatMap(({ partition, logEndOffset, sourceEndOffset }) => {
      if (sourceEndOffset < 0) return [`${topic}-${partition}: unknown, because the source is not responding`];
      return sourceEndOffset > logEndOffset ? [`${topic}-${partition}: ${sourceEndOffset - logEndOffset} record(s)`] : [];
    }),
  );
  if (lines.length === 0) return;
  const warning = `these records have not been copied and will be lost:\n${lines.join('\n')}\n`;
  await confirm(context, { warning, answer: 'yes', withoutTerminal: 'refuse' });
}

async function end(cluster: Cluster, topic: string, state: 'promoting' | 'finishing'): Promise<Outcome> {
  return alterConfigs(cluster, { type: 'topic', name: topic }, [{ key: 'mirror.topic.state', value: state, operation: 'set' }]);
}

/**
 * Waits until the topics are promoted. Reports the remaining lag periodically, so that the user notices producers still writing
 * to the source.
 */
async function waitUntilPromoted(
  context: Context,
  cluster: Cluster,
  { mirror, topics }: { readonly mirror: string; readonly topics: readonly string[] },
): Promise<void> {
  let reportedMs = performance.now();
  for (;;) {
    const left = await mirroredTopics(cluster, mirror, topics);
    if (left.length === 0) return;
    if (performance.now() - reportedMs > remindMs) {
      reportedMs = performance.now();
      for (const topic of left) context.out.note(`${topic.topic}: ${problemOf(topic) ?? describeLag(topic)}`);
    }
    await sleep(intervalMs, undefined, { signal: context.signal }).catch(() => {
      throw new CommandError('CANCELLED', 'the promotion continues in the background; see `jackdaw mirror status`', {
        exitCode: exitCodes.interrupted,
      });
    });
  }
}

function describeLag(topic: MirroredTopic): string {
  const records = mirrorLag(topic);
  // If syncing the group offsets takes long, the broker logs give the reason.
  if (records === 0) return 'all records are copied; copying the final group offsets';
  return `${records ?? 'unknown'} record(s) missing`;
}
