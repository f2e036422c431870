/** Reads and writes results.json, which has the most recent runs of the failover measurement for each system. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Observation } from './measurement.ts';

/** What one kind of event did to one library's groups. */
export interface Tally {
  readonly groups: number;
  readonly crashed: number;
  readonly stalled: number;
  readonly uncommitted: number;
  /** The longest pause among the groups that recovered, or null if none did. */
  readonly pauseMs: number | null;
  readonly skipped: number;
  readonly lost: number;
  readonly repeated: number;
  readonly failedSends: number;
}

export interface Run {
  /** The name of the broker and its version, such as `Kafka 4.4.0`. */
  readonly system: string;
  readonly machine: string;
  /** The number of libraries that shared a cluster. */
  readonly atOnce: number;
  /** The machine's idle CPU time over the whole run, or null if it was not recorded. */
  readonly idlePercent: number | null;
  /** Each library's title, with the version that was measured. */
  readonly titles: Readonly<Record<string, string>>;
  /** By library, and then by event. */
  readonly tallies: Readonly<Record<string, Readonly<Record<string, Tally>>>>;
}

const keptRuns = 3;

export function readRuns(file: string): Run[] {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Run[]) : [];
}

/** Adds a run, and drops the system's oldest one if it then has too many. */
export function saveRun(file: string, run: Run): void {
  const all = [...readRuns(file), run];
  const dropped = all.filter(({ system }) => system === run.system).slice(0, -keptRuns);
  const lines = all.filter((one) => !dropped.includes(one)).map((one) => `  ${JSON.stringify(one)}`);
  writeFileSync(file, `[\n${lines.join(',\n')}\n]\n`);
}

export function talliesOf(observations: readonly Observation[]): Run['tallies'] {
  const tallies: Record<string, Record<string, Tally>> = {};
  for (const observation of observations) {
    const ofLibrary = (tallies[observation.client] ??= {});
    const known = ofLibrary[observation.event];
    ofLibrary[observation.event] = sumOf([...(known === undefined ? [] : [known]), tallyOf(observation)]);
  }
  return tallies;
}

function tallyOf({ group, state, pauseMs, skipped, lost, repeated, failedSends }: Observation): Tally {
  // Two groups read the same producer's records, so only one of them counts what the producer did.
  const countsProducer = group !== 'pair';
  return {
    groups: 1,
    crashed: Number(state === 'crashed'),
    stalled: Number(state === 'stalled'),
    uncommitted: Number(state === 'uncommitted'),
    pauseMs: state === 'recovered' ? pauseMs : null,
    skipped,
    lost: countsProducer ? lost : 0,
    repeated,
    failedSends: countsProducer ? failedSends : 0,
  };
}

export function sumOf(tallies: readonly Tally[]): Tally {
  const sum = (key: Exclude<keyof Tally, 'pauseMs'>): number => tallies.reduce((total, tally) => total + tally[key], 0);
  const pauses = tallies.flatMap(({ pauseMs }) => pauseMs ?? []);
  return {
    groups: sum('groups'),
    crashed: sum('crashed'),
    stalled: sum('stalled'),
    uncommitted: sum('uncommitted'),
    pauseMs: pauses.length === 0 ? null : Math.max(...pauses),
    skipped: sum('skipped'),
    lost: sum('lost'),
    repeated: sum('repeated'),
    failedSends: sum('failedSends'),
  };
}
