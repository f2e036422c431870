/**
 * Benchmarks `jackdaw/queue` beside BullMQ on Redis: one server each, both fsyncing every write.
 *
 *   node dist/bench/jobs/main.js [--jobs 30000] [--rounds 3] [--idle-seconds 30] [--no-peer]
 *   node dist/bench/jobs/main.js --lookup [--jobs 1000000] [--rounds 3]
 *
 * After one round of warm-up, the two take turns. The producer and the worker run in this process. Prints the median of each
 * figure, and its range. Idle workers and ordered queues are measured once; BullMQ's open version has no order by key.
 * `--lookup` measures only how long Jackdaw takes to find a job among the waiting ones.
 */
import { parseArgs } from 'node:util';
import { startBullMqJobs } from './bullmq-jobs.ts';
import { startJackdawJobs } from './jackdaw-jobs.ts';
import { measureJobLookups } from './job-lookups.ts';
import type { JobSystem } from './job-system.ts';
import { measureIdleWorkers, runJobWorkloads, type Figures } from './job-workloads.ts';
import { runOrderedJobs } from './ordered-jobs.ts';
import { BenchError } from '../run/bench-error.ts';
import { skipIfMissing } from '../run/skip.ts';

const { values: given } = parseArgs({
  options: {
    jobs: { type: 'string' },
    lookup: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '3' },
    'idle-seconds': { type: 'string', default: '30' },
    'no-peer': { type: 'boolean', default: false },
  },
});
const values = { ...given, jobs: given.jobs ?? (given.lookup ? '1000000' : '30000') };

function countOf(name: 'jobs' | 'rounds' | 'idle-seconds'): number {
  const count = Number(values[name]);
  if (!Number.isSafeInteger(count) || count < 1) throw new BenchError(`--${name} ${values[name]}: it must be 1 or more`);
  return count;
}

function shown(value: number | undefined): string {
  return (value ?? NaN).toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

function summarize(rounds: readonly Figures[], row: string): { readonly median: number; readonly text: string } {
  const sorted = rounds.flatMap((figures) => figures[row] ?? []).toSorted((a, b) => a - b);
  const median = sorted[Math.floor(sorted.length / 2)] ?? NaN;
  if (sorted.length < 2) return { median, text: sorted.length === 0 ? '' : shown(median) };
  return { median, text: `${shown(median)} (${shown(sorted[0])} to ${shown(sorted.at(-1))})` };
}

const [jobCount, roundCount] = [countOf('jobs'), countOf('rounds')];
const results = new Map<JobSystem, Figures[]>();

async function compareSystems(): Promise<void> {
  if (!values['no-peer']) results.set(await skipIfMissing(startBullMqJobs), []);
  const jackdaw = await startJackdawJobs();
  results.set(jackdaw, []);
  for (let round = 0; round <= roundCount; round++) {
    for (const [{ title, queue }, rounds] of results) {
      console.error(`${round === 0 ? 'warm-up' : `round ${round}`}: ${title}`);
      const figures = await runJobWorkloads(queue, jobCount);
      if (round > 0) rounds.push(figures);
    }
  }
  for (const [system, rounds] of results) rounds.push(await measureIdleWorkers(system, countOf('idle-seconds')));
  results.get(jackdaw)?.push(await runOrderedJobs(jackdaw.brokers, jobCount));
}

try {
  if (values.lookup) {
    const jackdaw = await startJackdawJobs();
    results.set(jackdaw, []);
    results.set(jackdaw, await measureJobLookups(jackdaw.brokers, jobCount, roundCount));
  } else await compareSystems();
} finally {
  for (const system of results.keys()) await system.stop();
}
const sides = [...results].toReversed();
console.log(`| | ${sides.map(([{ title }]) => title).join(' | ')} | ratio |\n|---|${'---:|'.repeat(sides.length + 1)}`);
for (const row of new Set(sides[0]?.[1].flatMap((figures) => Object.keys(figures)))) {
  const cells = sides.map(([, rounds]) => summarize(rounds, row));
  const [own, peer] = cells;
  const ratio = own === undefined || peer === undefined || peer.text === '' ? '' : (own.median / peer.median).toFixed(2);
  console.log(`| ${row} | ${cells.map(({ text }) => text).join(' | ')} | ${ratio} |`);
}
