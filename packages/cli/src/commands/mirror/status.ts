/**
 * `jackdaw mirror status`: shows the mirrored topics, their lag and the estimated time to catch up.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { mirroredTopics, type MirroredTopic } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { mirrorListing, withRates } from '../../mirror/topics.ts';
import { listingLines } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

const intervalMs = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', describe: 'Only this mirror' })
      .option('watch', { ...flag('Refresh every second'), alias: 'w' }),
  run: async (args, context) => {
    const cluster = await context.connect();
    const poll = (): Promise<MirroredTopic[]> => mirroredTopics(cluster, args.name ?? null);
    let before = await poll();
    let polledMs = performance.now();
    const next = async () => {
      const now = await poll();
      const nowMs = performance.now();
      const rows = withRates(now, before, nowMs - polledMs);
      before = now;
      polledMs = nowMs;
      return rows;
    };
    if (args.watch) {
      await watch(context, intervalMs, async (paint) => listingLines(mirrorListing(await next()), context.out.format, paint));
      return;
    }
    // Computing a rate requires two samples.
    if (before.length > 0) await sleep(intervalMs, undefined, { signal: context.signal });
    await context.out.listing(mirrorListing(before.length > 0 ? await next() : []));
  },
});
