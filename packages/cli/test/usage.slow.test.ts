/**
 * Tests help, version, completion and usage errors.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { examples } from '../src/examples.ts';
import { groups, namesOf, singles } from '../src/manifest.ts';
import { parseCommandLine } from '../src/parser.ts';
import { jackdaw } from './jackdaw-process.ts';

test('help lists every command, and version prints one line', async () => {
  const help = await jackdaw(['--help']);
  assert.equal(help.code, 0);
  for (const entry of [...groups.map((group) => group.name), ...singles.map((single) => single.usage.split(' ')[0] as string)]) {
    assert.match(help.stdout, new RegExp(`^ {2}${entry}\\b`, 'm'));
  }
  assert.match((await jackdaw(['version'])).stdout, /^jackdaw \d+\.\d+\.\d+\n$/);
  assert.match((await jackdaw(['topic', 'create', '--help'])).stdout, /--replication-factor/);
});

test('help COMMAND equals COMMAND --help, and every example parses', async () => {
  const [before, behind] = await Promise.all([jackdaw(['help', 'topic', 'create']), jackdaw(['topic', 'create', '--help'])]);
  assert.equal(before.stdout, behind.stdout);
  assert.match(behind.stdout, /Examples:\n +Six partitions.*\n +jackdaw topic create orders -p 6 -r 3\n/);
  const paths = groups.flatMap(({ name, commands }) => commands.map((entry) => `${name} ${namesOf(entry)[0]}`));
  const commands = new Set([...paths, ...singles.map((entry) => namesOf(entry)[0])]);
  assert.deepEqual(
    [...examples.keys()].filter((path) => !commands.has(path)),
    [],
  );
  for (const [words] of [...examples.values()].flat()) {
    const argv = [...words.matchAll(/"([^"]*)"|(\S+)/g)].map((match) => match[1] ?? match[2] ?? '');
    assert.ok((await parseCommandLine(argv)) !== undefined, words);
  }
});

test('an unsupported Node version gives an error message instead of a stack trace', () => {
  const bin = fileURLToPath(new URL('../../bin/jackdaw.js', import.meta.url));
  const runOn = (node: string) => {
    const code = `Object.defineProperty(process.versions, 'node', { value: '${node}' }); require(${JSON.stringify(bin)});`;
    return spawnSync(process.execPath, ['--eval', code, 'jackdaw', 'version'], { encoding: 'utf8' });
  };
  for (const node of ['25.9.0', '26.0.0']) {
    const { status, stderr } = runOn(node);
    assert.equal(status, 1);
    assert.match(stderr, new RegExp(`^error: OLD_NODE: jackdaw needs Node.js 26.1 or newer, and this is ${node}\nhint: .*\n$`));
  }
  for (const node of ['26.1.0', '26.10.0', '27.0.0']) assert.equal(runOn(node).status, 0, node);
});

test('every command in the manifest can be loaded', async () => {
  for (const entry of [...groups.flatMap((group) => group.commands), ...singles]) {
    assert.equal(typeof (await entry.load()).command.run, 'function', entry.usage);
  }
});

test('usage errors exit with code 2 and suggest a correction', async () => {
  const cases: readonly (readonly [string[], RegExp])[] = [
    [['topic', 'create', 'x', '--partitons', '3'], /error: USAGE: unknown option --partitons\nhint: did you mean --partitions\?/],
    [['topc', 'list'], /unknown command "topc"\nhint: did you mean `.* topic list`\?/],
    [['topic', 'crate'], /unknown command "crate"\nhint: did you mean `.* topic create`\?/],
    [['topic', 'create', 'x', '-p', 'many'], /--partitions: "many" is not a whole number/],
    [['topic', 'list', '-o', 'jsn'], /unknown format "jsn"\nhint: did you mean json\?/],
    [['topic', 'create', 'x', '-p', '1', '-p', '2'], /--partitions was given 2 times/],
    [['topic', 'create'], /no topic specified\nhint: for example `.* topic create orders -p 6 -r 3`/],
    [['broker', 'drain'], /no broker specified\nhint: for example `.* broker drain 3 --watch`/],
    [['group', 'reset-offsets', '--to-latest'], /no group specified\nhint: for example/],
  ];
  const results = await Promise.all(cases.map(([args]) => jackdaw(args)));
  results.forEach((result, i) => {
    assert.equal(result.code, 2, result.stderr);
    assert.match(result.stderr, cases[i]?.[1] as RegExp);
    assert.equal(result.stdout, '');
  });
});

test('arguments after -- are positional even if they start with a dash', async () => {
  const selection = await parseCommandLine(['topic', 'delete', 'a', '--yes', '--', 'b', '--if-exists', '-x']);
  const args: unknown = selection?.args;
  assert.deepEqual(Reflect.get(args as object, 'topics'), ['a', 'b', '--if-exists', '-x']);
  assert.deepEqual([selection?.args.yes, Reflect.get(args as object, 'if-exists')], [true, false]);
  const single = await parseCommandLine(['produce', '--', '-x']);
  assert.equal(Reflect.get(single?.args as object, 'topic'), '-x');
  await assert.rejects(parseCommandLine(['topic', 'list', '--', 'word']), /Unknown argument: word/);
});

test('messages and suggestions are English in every locale', async () => {
  for (const locale of ['de_DE.UTF-8', 'fr_FR.UTF-8', 'ja_JP.UTF-8']) {
    const { stderr } = await jackdaw(['topic', 'create', 'x', '--partitons', '3'], { env: { LC_ALL: locale, LANG: locale } });
    assert.equal(stderr, 'error: USAGE: unknown option --partitons\nhint: did you mean --partitions?\n');
  }
});

test('a refused connection exits with code 3 and a hint', async () => {
  const result = await jackdaw(['topic', 'list', '-b', '127.0.0.1:1', '--timeout', '2s']);
  assert.equal(result.code, 3);
  assert.match(result.stderr, /error: CANNOT_CONNECT: cannot connect to 127\.0\.0\.1:1: connection refused\nhint: .*doctor/);
});

test('completion offers commands, options and formats without a cluster', async () => {
  const words = async (...typed: string[]): Promise<string[]> =>
    (await jackdaw(['--get-completions', ...typed])).stdout.split('\n').filter((word) => word !== '');
  assert.deepEqual(await words('topic', 'd'), ['describe', 'delete']);
  assert.deepEqual(await words('topic', 'create', 'x', '--part'), ['--partitions']);
  assert.deepEqual(await words('topic', 'list', '-o', 'nd'), ['ndjson']);
  assert.deepEqual(await words('topic', 'describe', '-b', '127.0.0.1:1', ''), []);
  for (const shell of ['bash', 'zsh', 'fish']) assert.match((await jackdaw(['completion', shell])).stdout, /--get-completions/);
});

test('a flag rejects any value other than true and false', async () => {
  const trim = ['topic', 'trim', 'orders', '--all'];
  for (const word of ['--dry-run=1', '--dry-run=True', '--dry-run=', '-y=yes'])
    await assert.rejects(parseCommandLine([...trim, word]), /takes no value/, word);
  for (const words of [['--dry-run=true'], ['--dry-run=false'], ['--dry-run=0'], ['-y=No'], ['--before=x=1']])
    assert.ok(await parseCommandLine([...trim, ...words]));
});

test('a suggestion never omits a dry run', async () => {
  const { stderr } = await jackdaw(['topic', 'trim', 'orders', '--all', '--', '--dry-run']);
  assert.match(stderr, /unexpected argument/);
  assert.doesNotMatch(stderr, /did you mean/);
});
