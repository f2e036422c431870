/**
 * Tests old and new Kafka clients against a three-broker cluster, and writes docs/start/clients.md.
 *
 *   npm run clients
 *   npm run clients -- --only java --versions 3.7.2 --quick
 *
 * table.ts lists the clients and features.ts the features. `--help` lists the options.
 */
import { writeFileSync } from 'node:fs';
import { MissingProgramError } from '../../peer/missing-program.ts';
import { isFailure, type Feature, type Outcome, type Row } from './client.ts';
import { quickFeatures } from './features.ts';
import { readOptions, usage, type ProgramOptions } from './options.ts';
import { pagesOf } from './page.ts';
import { merge, readResults, root, writeResults } from './results.ts';
import { canAuthenticate, startOpen, startSecured, type ClusterToTry } from './secured.ts';
import { choose, clients, type Chosen } from './table.ts';
import { tryClient } from './try-client.ts';

const skippedCode = 77;

interface Summary {
  readonly rows: Row[];
  readonly skipped: string[];
  /** The clients whose driver failed to build. */
  readonly broken: string[];
}

process.exit(await main(process.argv.slice(2)));

async function main(args: readonly string[]): Promise<number> {
  const options = readOptions(args);
  if (options.isHelp) {
    console.log(usage);
    return 0;
  }
  if (options.isListing) {
    for (const { name, title, versions } of clients)
      console.log(`${name} (${title}): ${versions.map(({ version }) => version).join(' ')}`);
    return 0;
  }
  if (options.isOnlyPage) {
    save([]);
    return 0;
  }
  const chosen = choose(options).filter((one) => !options.isSecure || canAuthenticate(one));
  const cluster = await (options.isSecure ? startSecured() : startOpen());
  const summary = await tryAll(chosen, cluster, options);
  await cluster.stop();
  return verdictOf(summary);
}

function save(news: readonly Row[]): void {
  const results = merge(readResults(), news);
  writeResults(results);
  for (const [path, text] of pagesOf(results)) writeFileSync(root + path, text);
}

async function tryAll(
  chosen: readonly Chosen[],
  { bootstrapServers, env }: ClusterToTry,
  options: ProgramOptions,
): Promise<Summary> {
  const summary: Summary = { rows: [], skipped: [], broken: [] };
  const queue = [...chosen];
  const endMs = performance.now() + options.budgetMs;
  const work = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      const { client, version } = next;
      const name = `${client.name} ${version}`;
      if (performance.now() > endMs) {
        skip(summary, `${name}: no time left`);
        continue;
      }
      const begunMs = performance.now();
      const features = client.features.filter((feature) => isSelected(feature, options));
      try {
        const row = await tryClient({ client, version, bootstrapServers, env, features });
        summary.rows.push(row);
        if (options.isSaved) save([row]);
        console.log(textOf(row, performance.now() - begunMs));
      } catch (error) {
        if (error instanceof MissingProgramError) skip(summary, `${name}: ${error.message}`);
        else {
          summary.broken.push(name);
          console.log(`FAIL   ${name}:`, error);
        }
      }
    }
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  return summary;
}

function isSelected({ name }: Feature, { features, isQuick }: ProgramOptions): boolean {
  if (features.length > 0) return features.includes(name);
  return !isQuick || quickFeatures.has(name);
}

function skip({ skipped }: Summary, line: string): void {
  skipped.push(line);
  console.log(`SKIPPED  ${line}`);
}

function textOf({ client, version, runtime, features }: Row, ms: number): string {
  const outcomes = Object.entries(features);
  const others = outcomes
    .filter(([, outcome]) => outcome !== 'works')
    .map(([name, outcome]) => `\n           ${reasonOf(name, outcome)}`);
  const verdict = outcomes.some(([, outcome]) => isFailure(outcome)) ? 'FAIL ' : 'ok   ';
  const count = outcomes.length - others.length;
  const seconds = (ms / 1000).toFixed(1);
  return `${verdict}  ${client} ${version} on ${runtime}: ${count} of ${outcomes.length} work, ${seconds} s${others.join('')}`;
}

function reasonOf(name: string, outcome: Outcome): string {
  if (outcome === 'works') return name;
  return 'absent' in outcome ? `${name} absent: ${outcome.absent}` : `${name} FAILS: ${outcome.fails}`;
}

function verdictOf({ rows, skipped, broken }: Summary): number {
  const failing = rows.filter(({ features }) => Object.values(features).some(isFailure)).length;
  const failed = failing + broken.length;
  console.log(`${rows.length - failing} passed, ${failed} failed, ${skipped.length} skipped`);
  if (failed > 0) return 1;
  if (rows.length > 0) return 0;
  console.log(`SKIPPED: ${skipped[0] ?? 'nothing was chosen'}`);
  return skippedCode;
}
