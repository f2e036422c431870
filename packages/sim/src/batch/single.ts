/**
 * Runs one seed or saved plan twice, prints the result, and verifies that both runs have the same trace hash.
 */
import type { RunResult } from '../run.ts';
import type { SingleCommand } from './command-line.ts';
import { planOf, savePlan } from './plan-file.ts';
import { profiles } from './profiles.ts';
import { failureLine } from './report.ts';

/** The number of trace lines to print when a run fails and `--trace` was not given. */
const shownLines = 40;

/** Runs the command and returns the process exit code. */
export async function runSingle(command: SingleCommand, print: (line: string) => void): Promise<number> {
  const profile = profiles[command.profile];
  const plan = planOf(profile, command.source);
  for (const line of profile.describe?.(plan) ?? [JSON.stringify(plan)]) print(line);
  if (command.save !== null) savePlan(command.save, plan);
  const begin = process.cpuUsage();
  const first = await profile.run(plan, command.isTraced ? { story: print } : {});
  const cpu = process.cpuUsage(begin);
  printResult(first, { print, isTraced: command.isTraced });
  print(`cost: ${((cpu.user + cpu.system) / 1_000).toFixed(0)} ms of CPU, code cold`);
  print(`trace hash ${first.hash}`);
  const second = await profile.run(plan);
  const isSame = second.hash === first.hash;
  print(`trace hash ${second.hash} (again: ${isSame ? 'the same' : 'NOT THE SAME: the run is not deterministic'})`);
  return first.failure === null && isSame ? 0 : 1;
}

function printResult(result: RunResult, options: { print: (line: string) => void; isTraced: boolean }): void {
  const { print, isTraced } = options;
  const { events, virtualMs, counts, failure, sometimes } = result;
  print(`ran ${(virtualMs / 1_000).toFixed(1)} virtual s in ${events} events; ${sometimes.size} rare places reached`);
  if (counts !== null) print(`history: ${JSON.stringify(counts)}`);
  if (failure === null) {
    print('verdict: every check held');
    return;
  }
  if (!isTraced) for (const line of failure.lastLines.slice(-shownLines)) print(line);
  print(failureLine({ seed: result.seed, check: failure.check, detail: failure.detail }));
  for (const line of failure.detail.split('\n').slice(1)) print(`  ${line}`);
}
