/**
 * The fuzzer's entry point: `npm run fuzz -- --target NAME|all --executions N --seed S` (docs/internals/fuzzing.md).
 *
 * One or more threads work through the targets. Progress is printed every few seconds, and totals at the end. Each finding is
 * written to `regressions/`, from where `npm test` replays it. Exits with code 1 if there are findings.
 */
import type { Finding } from './engine/finding.ts';
import type { Progress } from './engine/loop.ts';
import { FuzzThread, type FuzzResult } from './engine/supervise.ts';
import { ledgerTable, record } from './ledger.ts';
import { readOptions } from './options.ts';
import { saveRegression } from './regressions.ts';
import { targets } from './targets/table.ts';

const options = readOptions(process.argv.slice(2));

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function fuzz(thread: FuzzThread, name: string): Promise<FuzzResult> {
  const result = await thread.fuzz({
    target: name,
    executions: Math.ceil(Number(options.executions) / (options['full-cost'] ? 1 : costOf(name))),
    seed: Number(options.seed),
    maxSeconds: Number(options.seconds),
    saveCorpus: options['save-corpus'],
    onProgress: (progress) => {
      if (!options.quiet) print(lineOf(name, progress));
    },
    onFinding: (finding) => print(textOf(finding)),
  });
  const { executions, seconds, branches } = result.progress;
  if (options.record) {
    record({ target: name, executions, seconds, branches, findings: result.findings.length, seed: Number(options.seed) });
  }
  print(`${lineOf(name, result.progress)}  done${result.stored === null ? '' : `, ${result.stored} inputs stored`}`);
  return result;
}

function costOf(name: string): number {
  return targets.find((target) => target.name === name)?.cost ?? 1;
}

function lineOf(name: string, { executions, accepted, seconds, corpus, branches, findings }: Progress): string {
  const rate = seconds === 0 ? 0 : Math.round(executions / seconds);
  const share = executions === 0 ? 0 : Math.round((100 * accepted) / executions);
  const stats = [
    `${executions} executions`,
    `${rate}/s`,
    `${share} % accepted`,
    `corpus ${corpus}`,
    `${branches} branches`,
    `${findings} findings`,
  ];
  return `${name.padEnd(26)} ${stats.join('  ')}`;
}

function textOf(finding: Finding): string {
  const saved = options['no-save'] ? '' : `  saved as ${saveRegression(finding)}\n`;
  const input = Buffer.from(finding.input).toString('base64');
  const shown = input.length > 400 ? `${input.slice(0, 400)}… (${finding.input.length} bytes)` : input;
  return `FINDING ${finding.key}\n${finding.stack}\n  input (base64): ${shown}\n${saved}`;
}

const results: FuzzResult[] = [];
const queue = [...options.targets];
const beganMs = performance.now();

async function work(): Promise<void> {
  const thread = new FuzzThread();
  for (let name = queue.shift(); name !== undefined; name = queue.shift()) results.push(await fuzz(thread, name));
  await thread.close();
}

if (options.list) {
  for (const { name, what } of targets) print(`${name.padEnd(26)} ${what}`);
} else if (options.ledger) {
  print(ledgerTable());
} else {
  const count = queue.length;
  await Promise.all(Array.from({ length: Number(options.jobs) }, work));
  const total = (of: (progress: Progress) => number): number => results.reduce((sum, { progress }) => sum + of(progress), 0);
  const findings = results.reduce((sum, result) => sum + result.findings.length, 0);
  const seconds = (performance.now() - beganMs) / 1_000;
  print(
    `TOTAL ${count} targets, seed ${options.seed}: ${total((p) => p.executions)} executions (and ${total((p) => p.reruns)} ` +
      `repeated ones) in ${seconds.toFixed(0)} s, ${total((p) => p.branches)} branches taken, ${findings} findings`,
  );
  if (findings > 0) process.exitCode = 1;
}
