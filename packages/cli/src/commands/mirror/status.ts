/**
 * `jackdaw mirror status`: shows the mirrored topics, their lag, the age of the last contact with the source, and every problem.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { describeMirrors, type MirrorStatus } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { expectMirror } from '../../mirror/change-mirror.ts';
import { mirrorListing, mirrorProblems, partitionProblems, problemListing, topicRows } from '../../mirror/topics.ts';
import { listingLines } from '../../output/output.ts';
import type { Paint } from '../../output/style.ts';
import { escapeControls } from '../../output/table.ts';
import { watch } from '../../output/watch.ts';

const intervalMs = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', describe: 'Only this mirror' })
      .option('problems', flag('List only the problems, including those of each partition'))
      .option('watch', { ...flag('Refresh every second'), alias: 'w' }),
  run: async (args, context) => {
    const { out } = context;
    const cluster = await context.connect();
    const poll = (): Promise<MirrorStatus[]> => describeMirrors(cluster, args.name === undefined ? {} : { mirror: args.name });
    let mirrors = await poll();
    if (args.name !== undefined && mirrors.length === 0) await expectMirror(cluster, args.name);
    let polledMs = performance.now();
    const nextTopics = async () => {
      const before = mirrors;
      mirrors = await poll();
      const elapsedMs = performance.now() - polledMs;
      polledMs += elapsedMs;
      return mirrorListing(topicRows(mirrors, before, elapsedMs));
    };
    const allProblems = () => problemListing([...mirrorProblems(mirrors), ...partitionProblems(mirrors)]);
    const problemLines = async (paint: Paint): Promise<string[]> => {
      const lines = out.isHumanReadable ? await listingLines(problemListing(mirrorProblems(mirrors)), out.format, paint) : [];
      return lines.length === 0 ? [] : ['', ...lines];
    };
    if (args.watch) {
      return watch(context, intervalMs, async (paint) => {
        const topics = await nextTopics();
        if (args.problems) return listingLines(allProblems(), out.format, paint);
        return [...(await listingLines(topics, out.format, paint)), ...(await problemLines(paint))];
      });
    }
    if (args.problems) return out.listing(allProblems());
    // Computing a rate requires two samples.
    if (mirrors.some(({ topics }) => topics.length > 0)) await sleep(intervalMs, undefined, { signal: context.signal });
    await out.listing(await nextTopics());
    for (const line of await problemLines(out.paint)) out.line(line);
    // Machine-readable output is a list of topics with no field for a mirror's other problems, so report those as warnings.
    if (!out.isHumanReadable) {
      for (const { mirror, message } of mirrorProblems(mirrors)) out.warn(`mirror ${mirror}: ${escapeControls(message)}`);
    }
    for (const { name, isPaused } of mirrors) if (isPaused) out.note(`mirror ${name} is paused`);
  },
});
