/**
 * Tests that the single-file bundle behaves like the individual modules (docs/decisions/0010-one-file-to-start.md).
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';

const binaries = new URL('../../bin/', import.meta.url);

/** Runs the program in the default locale and returns its standard output. */
function outputOf(program: string, args: readonly string[]): string {
  const env = { PATH: process.env['PATH'], NO_COLOR: '1' };
  return execFileSync(process.execPath, [fileURLToPath(new URL(program, binaries)), ...args], { env, encoding: 'utf8' });
}

test('in a clone that has not been built, the command says how to build it', (context) => {
  const clone = mkdtempSync(join(tmpdir(), 'jackdaw-unbuilt-'));
  context.after(() => rmSync(clone, { recursive: true }));
  const copy = join(clone, 'packages/cli/bin');
  cpSync(fileURLToPath(binaries), copy, { recursive: true });
  const { status, stderr } = spawnSync(process.execPath, [join(copy, 'jackdaw.js'), 'topic', 'list'], { encoding: 'utf8' });
  assert.equal(status, 1);
  assert.match(stderr, /^error: NOT_BUILT: .*\nhint: run `npm ci` .*docker-compose exec.*\n$/);
});

/** Loads the bundle from the given directory in a new process, and returns whether its bytecode cache was used. */
function isCachedIn(directory: string, flags: readonly string[] = [], cache = 'broker'): boolean {
  const code = `import { loadBundle } from ${JSON.stringify(pathToFileURL(join(directory, 'bin/bundle.js')).href)};
const { exports, isCached } = loadBundle('${cache}');
process.stdout.write(typeof exports.main + isCached);`;
  const args = [...flags, '--input-type=module', '--eval', code];
  const output = execFileSync(process.execPath, args, { encoding: 'utf8' });
  assert.ok(output.startsWith('function'), 'it runs, with or without a cache');
  return output === 'functiontrue';
}

test('the bytecode cache is used when it matches, and ignored otherwise', (context) => {
  const cli = fileURLToPath(new URL('..', binaries));
  assert.equal(isCachedIn(cli), true, 'run npm run build');
  assert.equal(isCachedIn(cli, [], 'client'), true);
  assert.equal(isCachedIn(cli, ['--no-opt']), false, 'a process with other flags of V8');
  const copy = mkdtempSync(join(tmpdir(), 'jackdaw-one-file-'));
  context.after(() => rmSync(copy, { recursive: true }));
  for (const name of ['bin/bundle.js', 'dist/jackdaw.cjs']) cpSync(join(cli, name), join(copy, name));
  // The copy has no node_modules, so link to the original one.
  symlinkSync(fileURLToPath(new URL('../../../node_modules', binaries)), join(copy, 'node_modules'));
  assert.equal(isCachedIn(copy), false, 'no active controller');
  const cache = readFileSync(join(cli, 'dist/jackdaw.cache'));
  writeFileSync(join(copy, 'dist/jackdaw.cache'), cache);
  assert.equal(isCachedIn(copy), true);
  writeFileSync(join(copy, 'dist/jackdaw.cache'), cache.subarray(0, cache.length / 2));
  assert.equal(isCachedIn(copy), false, 'it is not whole');
  const otherNode = Buffer.from(cache);
  otherNode.write('v20.0.0', cache.indexOf(process.version));
  writeFileSync(join(copy, 'dist/jackdaw.cache'), otherNode);
  assert.equal(isCachedIn(copy), false, 'another release of Node made it');
  cache[3] = (cache[3] as number) ^ 1;
  writeFileSync(join(copy, 'dist/jackdaw.cache'), cache);
  assert.equal(isCachedIn(copy), false, 'it belongs to another file');
});

test('a client command loads neither the broker nor the large modules of Node.js that it does not use', () => {
  const loader = fileURLToPath(new URL('bundle.js', binaries));
  const code = `const { main } = require(${JSON.stringify(loader)}).loadBundle('client').exports;
main(['topic', 'list', '--help']).then(() => console.error(process.moduleLoadList.join('\\n')));`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--eval', code], { encoding: 'utf8' });
  assert.match(stdout, /--regex/);
  assert.match(stderr, /^NativeModule net$/m);
  assert.doesNotMatch(stderr, /^NativeModule (https?|tls|zlib)$/m);
  assert.doesNotMatch(readFileSync(new URL('../dist/jackdaw-client.cjs', binaries), 'latin1'), /^\/\/ packages\/broker\//m);
});

test("a mistyped broker command gets a suggestion, although it starts from the client's bundle", () => {
  const args = [fileURLToPath(new URL('jackdaw.js', binaries)), 'sever', 'start', '--set', 'node.id=1'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.equal(status, 2);
  assert.match(stderr, /did you mean `.* server start --set/);
});

for (const args of [['version'], ['--help'], ['server', 'start', '--help'], ['server', 'print-config', '-o', 'json']]) {
  test(`jackdaw ${args.join(' ')} prints the same output from the bundle and from the modules`, () => {
    const output = outputOf('jackdaw.js', args);
    assert.ok(output.length > 0);
    assert.equal(output, outputOf('modules.js', args).replaceAll('modules.js', 'jackdaw.js'));
  });
}
