/**
 * Runs many seeds across several processes, in small chunks. Some seeds are run a second time, after a different set of seeds,
 * to verify that a run depends only on its own seed.
 */
import { writeFileSync } from 'node:fs';
import type { Scenario } from '../scenarios/scenario.ts';
import { readCheckpoint, writeCheckpoint } from './checkpoint.ts';
import type { BatchCommand } from './command-line.ts';
import { profiles } from './profiles.ts';
import { asJson, failureLine, finalLines, isGood, progressLine } from './report.ts';
import { ScenarioCoverage } from './scenario-coverage.ts';
import type { SeedOutcome } from './seed-outcome.ts';
import { seedsOfFullBatch } from './sometimes-catalogue.ts';
import { Tally } from './tally.ts';
import { Worker } from './worker.ts';

/** Chunks are small so that all processes finish at about the same time. */
const seedsPerChunk = 8;
/** On these signals the batch stops early, but still reports its results. */
const endSignals = ['SIGINT', 'SIGTERM'] as const;
const progressMs = { terminal: 500, file: 10_000 };

/** Runs the batch and returns the process exit code. */
export async function runBatch(command: BatchCommand, print: (line: string) => void): Promise<number> {
  const began = performance.now();
  const elapsedMs = (): number => performance.now() - began;
  const checkpoint = command.resume === null ? undefined : readCheckpoint(command.resume, command);
  if (typeof checkpoint === 'string') {
    print(checkpoint);
    return 2;
  }
  const tally = new Tally(checkpoint);
  const { rotation, requiredPoints } = profiles[command.profile];
  const isSelected = ({ name }: Scenario): boolean => name.startsWith(command.scenario);
  const queue = new SeedQueue(
    command,
    (seed) => rotation === undefined || isSelected(rotation.scenarioOf(seed)),
    tally.resumedSeeds,
  );
  const isFiltered = command.scenario !== '';
  const coverage =
    rotation !== undefined && (isFiltered || command.seeds >= seedsOfFullBatch)
      ? new ScenarioCoverage({ ...rotation, scenarios: rotation.scenarios.filter(isSelected) })
      : null;
  const stop = new AbortController();
  let isInterrupted = false;
  const onSignal = (): void => {
    isInterrupted = true;
    stop.abort();
  };
  for (const signal of endSignals) process.once(signal, onSignal);
  const progress = startProgress(command, () => progressLine(tally, { elapsedMs: elapsedMs(), total: command.seeds }));
  const onOutcome = (outcome: SeedOutcome): void => {
    const before = tally.failures.length;
    tally.add(outcome);
    coverage?.add(outcome);
    queue.onOutcome(outcome.seed);
    if (command.resume !== null) writeCheckpoint(command.resume, command, tally);
    for (const failure of tally.failures.slice(before)) {
      progress.interrupt();
      print(failureLine(failure));
      if (command.stopsAtFailure) stop.abort();
    }
  };
  const workers = Array.from(
    { length: command.jobs },
    () => new Worker({ profile: command.profile, timeoutMs: command.seedTimeoutMs }),
  );
  stop.signal.addEventListener('abort', () => {
    for (const worker of workers) worker.stop();
  });
  const work = async (worker: Worker): Promise<void> => {
    for (let seeds = queue.next(); seeds.length > 0 && !stop.signal.aborted; seeds = queue.next())
      await worker.run(seeds, onOutcome);
  };
  do {
    await Promise.all(workers.map(work));
  } while (!stop.signal.aborted && queue.addExtra(coverage?.nextSeeds(command.firstSeed) ?? []));
  stop.abort();
  for (const signal of endSignals) process.off(signal, onSignal);
  progress.end();
  // A few scenarios cannot be expected to reach the points of all the others.
  const catalogue = (isFiltered ? undefined : requiredPoints) ?? new Map<string, number>();
  const missedByScenarios = coverage?.missed ?? [];
  const batch = { profile: command.profile, elapsedMs: elapsedMs(), catalogue, missedByScenarios, isInterrupted };
  for (const line of finalLines(tally, batch)) print(line);
  if (command.json !== null) writeFileSync(command.json, asJson(tally, batch));
  return isGood(tally, batch) ? 0 : 1;
}

/** The seeds that remain to be run, including the repeats for the determinism check. */
export class SeedQueue {
  readonly #isSelected: (seed: number) => boolean;
  readonly #passed: ReadonlySet<number>;
  readonly #checkDeterminism: number;
  readonly #seeds: number;
  #nextSeed: number;
  #started = 0;
  /** The seeds that are to be run a second time, and whose first run has not ended. */
  readonly #toRepeat = new Set<number>();
  /** The seeds that have been run once and are waiting to be run a second time. */
  readonly #again: number[] = [];
  /** The seeds that were added to the batch to reach coverage points. */
  readonly #extra: number[] = [];

  constructor(
    batch: Pick<BatchCommand, 'firstSeed' | 'seeds' | 'checkDeterminism'>,
    isSelected: (seed: number) => boolean,
    passed: ReadonlySet<number> = new Set(),
  ) {
    this.#passed = passed;
    this.#isSelected = isSelected;
    this.#checkDeterminism = batch.checkDeterminism;
    this.#seeds = batch.seeds;
    this.#nextSeed = batch.firstSeed;
  }

  /**
   * Returns the next chunk of seeds to run. Seeds that are waiting for their second run come first. The chunk is empty if no
   * seed is available at the moment.
   */
  next(): number[] {
    const chunk = [...this.#again.splice(0, seedsPerChunk), ...this.#extra.splice(0, 1)];
    while (chunk.length < seedsPerChunk && this.#started < this.#seeds) {
      const seed = this.#nextSeed++;
      if (!this.#isSelected(seed)) continue;
      if (this.#checkDeterminism > 0 && this.#started % this.#checkDeterminism === 0) this.#toRepeat.add(seed);
      this.#started++;
      if (!this.#passed.has(seed)) chunk.push(seed);
    }
    return chunk;
  }

  /** Adds seeds to the batch, and returns whether there were any. */
  addExtra(seeds: readonly number[]): boolean {
    this.#extra.push(...seeds);
    return seeds.length > 0;
  }

  onOutcome(seed: number): void {
    if (this.#toRepeat.delete(seed)) this.#again.push(seed);
  }
}

/** Shows progress as one updating line on a terminal, and otherwise as a new line every few seconds. */
function startProgress({ isQuiet }: BatchCommand, line: () => string): { interrupt(): void; end(): void } {
  if (isQuiet) return { interrupt: () => undefined, end: () => undefined };
  const { stderr } = process;
  const erase = stderr.isTTY ? '\r\u001b[K' : '';
  const timer = setInterval(
    () => void stderr.write(stderr.isTTY ? `${erase}${line()}` : `${line()}\n`),
    stderr.isTTY ? progressMs.terminal : progressMs.file,
  );
  return {
    interrupt: () => void stderr.write(erase),
    end: () => {
      clearInterval(timer);
      stderr.write(erase);
    },
  };
}
