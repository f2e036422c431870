/**
 * Tests that hints use a program name that works in the user's shell, by running it from the same directory.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../src/invocation.ts';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const bin = join(root, 'packages/cli/bin/jackdaw.js');

/** The environment without the variables that npm sets. */
const env: NodeJS.ProcessEnv = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('npm_')));

function temporary(context: TestContext): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'jackdaw-called-')));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

interface Call {
  readonly program: readonly [string, ...string[]];
  readonly cwd: string;
  readonly env?: Record<string, string>;
}

/** Returns the program name from the hint at the end of the help text, after checking that a shell can run it. */
function nameIn({ program: [file, ...args], cwd, env: more }: Call): string {
  const { stdout } = spawnSync(file, [...args, '--help'], { cwd, encoding: 'utf8', env: { ...env, ...more } });
  const [, name = ''] = /Get started: (.+) dev up/.exec(stdout) ?? [];
  if (name !== 'npx jackdaw')
    assert.match(execFileSync('sh', ['-c', `${name} version`], { cwd, encoding: 'utf8', env }), /^jackdaw /);
  return name;
}

test('in a repository clone, hints use the path by which the command was invoked', (context) => {
  assert.equal(nameIn({ program: ['bin/jackdaw'], cwd: root }), 'bin/jackdaw');
  assert.equal(nameIn({ program: ['node', 'packages/cli/bin/jackdaw.js'], cwd: root }), 'node packages/cli/bin/jackdaw.js');
  const elsewhere = temporary(context);
  assert.equal(nameIn({ program: ['node', bin], cwd: elsewhere }), `node ${shellQuote(bin)}`);
  assert.equal(nameIn({ program: [join(root, 'bin/jackdaw')], cwd: elsewhere }), shellQuote(join(root, 'bin/jackdaw')));
  assert.equal(nameIn({ program: ['./jackdaw'], cwd: join(root, 'bin') }), './jackdaw');
});

test('hints use npx only inside a project that has the command installed', (context) => {
  const project = temporary(context);
  const link = join(project, 'node_modules/.bin/jackdaw');
  mkdirSync(join(project, 'node_modules/.bin'), { recursive: true });
  mkdirSync(join(project, 'src'));
  symlinkSync(bin, link);
  assert.equal(nameIn({ program: [link], cwd: join(project, 'src') }), 'npx jackdaw');
  assert.equal(nameIn({ program: ['node', bin], cwd: project, env: { npm_command: 'run-script' } }), 'npx jackdaw');
  const elsewhere = temporary(context);
  assert.equal(nameIn({ program: [link], cwd: elsewhere }), shellQuote(link));
  assert.equal(nameIn({ program: ['node', bin], cwd: elsewhere, env: { npm_command: 'run-script' } }), `node ${shellQuote(bin)}`);
});
