/**
 * Follows the recipes of docs/build/recipes.md with the real programs, each against three new broker processes. The files and
 * commands come from the page.
 *
 *     node dist/test/recipes/main.js [WORD…]
 *
 * A word selects the recipes that have it in their heading. Exits with 77 if nothing failed, but a program cannot be installed.
 */
import assert from 'node:assert/strict';
import { MissingProgramError } from '../peer/missing-program.ts';
import { connectHeading } from './connect.ts';
import { followDebezium } from './debezium.ts';
import { followIceberg } from './iceberg.ts';
import { followOpenTofu } from './opentofu.ts';
import { followOutbox } from './outbox.ts';
import { followPrometheus } from './prometheus.ts';
import { followRsyslog } from './rsyslog.ts';
import { headings, Section } from './section.ts';
import { Workspace } from './workspace.ts';

/** Follows a section, and returns a summary of what it has checked. */
type Recipe = (section: Section, workspace: Workspace) => Promise<string>;
type Outcome = 'passed' | 'failed' | 'skipped';

const skippedCode = 77;
const recipes = new Map<string, Recipe>([
  ['PostgreSQL changes with Debezium', followDebezium],
  ['Jobs from a database transaction', followOutbox],
  ['A topic into Iceberg', followIceberg],
  ['Logs with rsyslog', followRsyslog],
  ['Metrics in Prometheus', followPrometheus],
  ['Topics and ACLs from Git with OpenTofu', followOpenTofu],
]);
assert.deepEqual(headings, [connectHeading, ...recipes.keys()], 'every section of the page needs a test');

const words = process.argv.slice(2);
const hasWord = (heading: string, word: string): boolean => heading.toLowerCase().includes(word.toLowerCase());
const unknown = words.find((word) => ![...recipes.keys()].some((heading) => hasWord(heading, word)));
if (unknown !== undefined) {
  console.error(`no recipe has "${unknown}" in its heading. The recipes are: ${[...recipes.keys()].join('; ')}`);
  process.exit(2);
}

const outcomes: Outcome[] = [];
for (const [heading, recipe] of recipes) {
  if (words.length === 0 || words.some((word) => hasWord(heading, word))) outcomes.push(await follow(heading, recipe));
}
if (outcomes.includes('failed')) process.exitCode = 1;
else if (outcomes.includes('skipped')) process.exitCode = skippedCode;

async function follow(heading: string, recipe: Recipe): Promise<Outcome> {
  const section = new Section(heading);
  const workspace = await Workspace.create();
  let outcome: Outcome = 'passed';
  try {
    const summary = await recipe(section, workspace);
    section.expectEnd();
    assert.deepEqual(workspace.brokers.crashes, []);
    console.log(`${heading}: ${summary}`);
  } catch (error) {
    if (error instanceof MissingProgramError) {
      outcome = 'skipped';
      console.error(`SKIPPED: ${heading}: ${error.message}`);
    } else {
      outcome = 'failed';
      console.error(`${workspace.serverOutput}The brokers' output stays in ${workspace.brokers.directory}`);
      console.error(`FAILED: ${heading}:`, error);
    }
  } finally {
    await workspace.close();
  }
  if (outcome !== 'failed') workspace.brokers.removeFiles();
  return outcome;
}
