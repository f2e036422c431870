/**
 * Ensures that every command in the manual is run, either here or by a CI step that has its prerequisites. A command that is
 * not listed in command-tables.ts is run verbatim, so new commands are tested automatically.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { reaches, textOfStep } from './ci-steps.ts';
import { elsewhere } from './command-tables.ts';
import { longPrograms, type LongProgram } from './long-programs.ts';
import { blocksOf, commandsOf, pages, root, type Command } from './manual.ts';
import { Reader } from './reader.ts';

/** Pages that start their own cluster. Other pages that need one are given a cluster with an `orders` topic. */
const fromNothing: readonly string[] = ['README.md', 'docs/start/getting-started.md', 'docs/reference/cli.md'];

/** Pages that are tested without an authorizer, with which the HTTP ports need a login and a new broker needs more config. */
const withoutUsers: readonly string[] = [
  'docs/reference/http-api.md',
  'docs/build/schema-registry.md',
  'docs/build/http-gateway.md',
  'docs/operate/scaling.md',
];

/** Pages that a test of the same name follows, because their commands run on several machines or need other programs. */
const withOwnTest: readonly string[] = [
  'docs/build/recipes.md',
  'docs/operate/disaster-recovery.md',
  'docs/operate/backup.md',
  'docs/operate/security.md',
];

const all = pages.map((page) => ({ path: page.path, commands: blocksOf(page).flatMap(commandsOf) }));

interface Call {
  readonly name: string;
  readonly args: readonly string[];
  readonly program: LongProgram;
}

/**
 * Parses a call of a long-running program, such as `npm run faults -- --cycles 3`. Undefined for a command that is run
 * verbatim.
 */
function longCall({ text }: Command): Call | undefined {
  const [, name = '', args = ''] = /^(?:\w+=\S+ )?npm run (\w+)(?: -- (.*))?$/.exec(text) ?? [];
  const program = longPrograms.get(name);
  if (program === undefined || program.short?.test(args) === true) return undefined;
  return { name, args: args.split(' ').filter((arg) => arg !== '' && arg !== '--help'), program };
}

const isElsewhere = ({ text }: Command): boolean => elsewhere.some(({ command }) => command.test(text));
const isHere = (command: Command): boolean => !isElsewhere(command) && longCall(command) === undefined;

test('every entry in the command tables matches a command in the manual', () => {
  const texts = all.flatMap(({ commands }) => commands.map(({ text }) => text));
  assert.ok(texts.length > 100);
  for (const { command } of elsewhere)
    assert.ok(
      texts.some((text) => command.test(text)),
      `${command} is in no page`,
    );
});

test('commands that need Java, a registry or minutes are covered by the named CI step', () => {
  for (const { step, file, words } of elsewhere) {
    assert.ok(textOfStep(step) !== undefined, `.ci/run has no step "${step}"`);
    assert.ok(file === '.ci/steps.sh' || reaches(step, file), `"${step}" does not start ${file}`);
    assert.ok(readFileSync(root + file, 'utf8').includes(words), `${file} does not have: ${words}`);
  }
});

test('long-running programs accept the documented options and are run by CI', () => {
  const { scripts } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as { scripts: Record<string, string> };
  for (const command of all.flatMap(({ commands }) => commands)) {
    const call = longCall(command);
    if (call === undefined) continue;
    const { name, args, program } = call;
    assert.doesNotThrow(() => program.read(args), `${command.location}: ${command.text}`);
    const file = scripts[name]?.replace('node ', '') ?? name;
    assert.ok(textOfStep(program.step)?.includes(file), `"${program.step}" does not start ${file}`);
  }
});

for (const { path, commands } of all) {
  const own = commands.filter(isHere);
  if (own.length === 0 || withOwnTest.includes(path)) continue;
  test(`${path}: ${own.length} commands succeed in sequence`, async (context) => {
    const reader = await Reader.create();
    context.after(() => reader.close());
    const needsCluster = !fromNothing.includes(path) && own.some(({ text }) => /^(jackdaw|curl) /.test(text));
    const isTiered = path === 'docs/operate/tiered-storage.md';
    const isAudited = path === 'docs/operate/audit.md';
    if (needsCluster) await reader.startCluster({ hasUsers: !withoutUsers.includes(path), isTiered, isAudited });
    for (const command of own) {
      await reader.follow(command).catch((error: unknown) => {
        throw new Error(`${command.location}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
      });
    }
  });
}
