/**
 * Measures each of Jackdaw's interfaces beside the tool that a user would pick instead. bench/README.md describes the method.
 *
 *   node dist/bench/interfaces/main.js [--only consume-lines,gateway] [--matrix] [--checkout DIR] [--out FILE]
 *     [--record-bytes 300] [--partitions 6] [--volume 1] [--rounds 3]
 *
 * It prints each result at once, and keeps a Markdown page in FILE up to date. It exits with 1 if a side failed or returned
 * wrong records, with 2 for a bad command line, and with 77 if it cannot run on this machine. A missed goal is only reported.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { expectDefined } from '@jackdaw/base';
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import { makeDirectory, removeDirectory } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdawBaseline, ownCheckout } from '../cluster/jackdaw.ts';
import { busyCores, expectProc } from '../measure/proc.ts';
import { commitOfTree, thisMachine } from '../report/machine.ts';
import { BenchError, messageOf } from '../run/bench-error.ts';
import { skipIfMissing } from '../run/skip.ts';
import { installCheckout, type Checkout } from './checkout.ts';
import { writeInput } from './orders.ts';
import { readPlan, type Plan } from './plan.ts';
import { describeShape, formatProgress, formatReport, type RowResult } from './report.ts';
import type { Stage } from './row.ts';
import { runRow } from './run-row.ts';
import { expectProgram } from './shell.ts';
import { SingleBroker } from './single-broker.ts';

type Deployment = Pick<Stage, 'checkout' | 'broker' | 'apiUrl'>;

async function main(): Promise<number> {
  let plan: Plan;
  let others: Checkout[];
  try {
    plan = readPlan(process.argv.slice(2));
    others = plan.checkout === undefined ? [] : [await installCheckout(resolve(plan.checkout))];
  } catch (error) {
    console.error(`${messageOf(error)}${error instanceof BenchError && error.hint !== '' ? `\nhint: ${error.hint}` : ''}`);
    return 2;
  }
  expectProc();
  expectProgram('time', '--version');
  installNodeRsCrc32c();
  const results = await runSections(plan, others);
  const hasFailed = results.some(({ checkouts, peer }) => [...checkouts, peer].some(({ kind }) => kind === 'failed'));
  return hasFailed ? 1 : 0;
}

async function runSections({ sections, outputFile }: Plan, others: readonly Checkout[]): Promise<RowResult[]> {
  const thisCheckout = await installCheckout(ownCheckout, 'Jackdaw');
  const introduction = await describeRun();
  const titles = [thisCheckout, ...others].map(({ title }) => title);
  mkdirSync(dirname(outputFile), { recursive: true });
  await using brokers = new AsyncDisposableStack();
  const own = await deploy(thisCheckout, brokers);
  const deployments = [own];
  for (const checkout of others) deployments.push(await deploy(checkout, brokers));
  const results: RowResult[] = [];
  for (const { shape, rows, warmUps, rounds } of sections) {
    console.log(describeShape(shape));
    const directory = makeDirectory('bench');
    const input = writeInput(shape, directory);
    for (const row of rows) {
      const sides = [
        { contender: row.peer, stage: { ...own, input } },
        ...deployments.map((deployment) => ({ contender: row.jackdaw, stage: { ...deployment, input } })),
      ];
      const [peer, ...checkouts] = await runRow(sides, Math.max(warmUps, row.warmUps ?? 0), rounds);
      const result = { row, shape, checkouts, peer: expectDefined(peer, 'every side has an outcome') };
      results.push(result);
      console.log(`  ${formatProgress(titles, result)}`);
      writeFileSync(outputFile, formatReport(introduction, titles, results));
    }
    removeDirectory(directory);
  }
  console.log(`\n${formatReport(introduction, titles, results)}`);
  console.log(`written to ${outputFile}; the run took ${Math.round(performance.now() / 1_000)} s`);
  return results;
}

async function deploy(checkout: Checkout, brokers: AsyncDisposableStack): Promise<Deployment> {
  const [apiPort] = await freePorts(1);
  const options = { hasConsole: true, settings: [`schema.registry.port=${apiPort}`] };
  const broker = brokers.use(await SingleBroker.start(jackdawBaseline(checkout.directory, []), options));
  return { checkout, broker, apiUrl: `http://127.0.0.1:${apiPort}` };
}

async function describeRun(): Promise<string> {
  const { commit, isDirty } = commitOfTree();
  return [
    `Commit ${commit}${isDirty ? ' with uncommitted changes' : ''} on ${thisMachine('').class}.`,
    `Other processes kept ${(await busyCores(1_000)).toFixed(1)} cores busy before the run.`,
    'A time is the median of the rounds, ± half their range.',
    `The command was \`${['node dist/bench/interfaces/main.js', ...process.argv.slice(2)].join(' ')}\`.`,
  ].join('\n');
}

process.exitCode = await skipIfMissing(main);
