/**
 * Benchmarks `jackdaw/queue` beside BullMQ on Redis: one server each, both fsyncing every write.
 *
 *   node dist/bench/jobs.js [--jobs 30000] [--rounds 3] [--no-peer]
 *
 * After one round of warm-up, the two take turns. The producer and the worker run in this process. Prints the median of each
 * figure, and its range.
 */
import { parseArgs } from 'node:util';
import { startBullMqJobs } from './jobs/bullmq-jobs.ts';
import { startJackdawJobs } from './jobs/jackdaw-jobs.ts';
import type { JobSystem } from './jobs/job-system.ts';
import { runJobWorkloads, type Figures } from './jobs/job-workloads.ts';
import { BenchError } from './run/bench-error.ts';

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: '30000' },
    rounds: { type: 'string', default: '3' },
    'no-peer': { type: 'boolean', default: false },
  },
});

function countOf(name: 'jobs' | 'rounds'): number {
  const count = Number(values[name]);
  if (!Number.isSafeInteger(count) || count < 1) throw new BenchError(`--${name} ${values[name]}: it must be 1 or more`);
  return count;
}

function shown(value: number | undefined): string {
  return (value ?? NaN).toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

function summarize(rounds: readonly Figures[], row: string): { readonly median: number; readonly text: string } {
  const sorted = rounds.map((figures) => figures[row] ?? NaN).toSorted((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? NaN;
  return { median, text: `${shown(median)} (${shown(sorted[0])} to ${shown(sorted.at(-1))})` };
}

const [jobCount, roundCount] = [countOf('jobs'), countOf('rounds')];
const results = new Map<JobSystem, Figures[]>();
try {
  if (!values['no-peer']) results.set(await startBullMqJobs(), []);
  results.set(await startJackdawJobs(), []);
  for (let round = 0; round <= roundCount; round++) {
    for (const [{ title, queue }, rounds] of results) {
      console.error(`${round === 0 ? 'warm-up' : `round ${round}`}: ${title}`);
      const figures = await runJobWorkloads(queue, jobCount);
      if (round > 0) rounds.push(figures);
    }
  }
} finally {
  for (const system of results.keys()) await system.stop();
}
const sides = [...results].toReversed();
console.log(`| | ${sides.map(([{ title }]) => title).join(' | ')} | ratio |\n|---|${'---:|'.repeat(sides.length + 1)}`);
for (const row of Object.keys(sides[0]?.[1][0] ?? {})) {
  const cells = sides.map(([, rounds]) => summarize(rounds, row));
  const [own, peer] = cells;
  const ratio = own === undefined || peer === undefined ? '' : (own.median / peer.median).toFixed(2);
  console.log(`| ${row} | ${cells.map(({ text }) => text).join(' | ')} | ${ratio} |`);
}
