/** Tests that a clone never runs stale code, from its bundle or from its modules (docs/decisions/0010-one-file-to-start.md). */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { makeDirectory } from '@jackdaw/harness';
import { root } from '../docs/manual.ts';

/** A copy of some of this clone's files, which shares its node_modules. */
class Clone {
  readonly #directory = makeDirectory('freshness');

  constructor(paths: readonly string[]) {
    const filter = (path: string): boolean =>
      !/^packages.\w+.(dist.)?(test|types-of-pages)$|dist.src$/.test(path.slice(root.length));
    for (const path of paths) fs.cpSync(root + path, this.path(path), { recursive: true, filter });
    fs.symlinkSync(`${root}node_modules`, this.path('node_modules'));
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  write(name: string, text: string): void {
    fs.mkdirSync(dirname(this.path(name)), { recursive: true });
    fs.writeFileSync(this.path(name), text);
  }

  /** Replaces a file as restoring a backup does, so that it looks older than the last build. */
  restore(name: string, text: string): void {
    this.write('backup', text);
    fs.utimesSync(this.path('backup'), 1_000, 1_000);
    fs.renameSync(this.path('backup'), this.path(name));
  }

  async run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    const options = { cwd: this.#directory, env: { PATH: process.env['PATH'], ...env } };
    return (await promisify(execFile)(program, args, options)).stdout;
  }

  node(...args: string[]): Promise<string> {
    return this.run(process.execPath, args);
  }
}

const buildFiles = ['package.json', 'package-lock.json', 'tsconfig.base.json', 'tsconfig.node.json', 'scripts'];

describe('the bundle', () => {
  const clone = new Clone([...buildFiles, 'bin', 'packages', 'protos']);
  const main = 'packages/cli/src/main.ts';
  const added = 'packages/cli/src/added.ts';
  const original = fs.readFileSync(root + main, 'utf8');
  const version = (): Promise<string> => clone.node('bin/jackdaw', 'version');
  const builtMs = (): number => fs.statSync(clone.path('packages/cli/dist/jackdaw.cjs')).mtimeMs;

  test('is not rebuilt if only timestamps have changed', async () => {
    await clone.node('scripts/bundle.mjs');
    const before = builtMs();
    clone.write(main, original);
    assert.match(await version(), /^jackdaw /);
    assert.equal(builtMs(), before);
    await clone.run('git', ['init', '--quiet']);
    await clone.run('git', ['add', main]);
  });

  test('gets a new code cache from a build with another release of Node.js', async () => {
    const isCached = (): Promise<string> => clone.node('-p', "require('./packages/cli/bin/bundle.js').loadBundle().isCached");
    clone.write('other-node.cjs', "Object.defineProperty(process, 'version', { value: 'v20.0.0' });");
    await clone.run(process.execPath, ['scripts/bundle.mjs'], { NODE_OPTIONS: '--require ./other-node.cjs' });
    assert.equal(await isCached(), 'false\n');
    await clone.node('scripts/bundle.mjs');
    assert.equal(await isCached(), 'true\n');
  });

  test('is rebuilt once after an edit, even if several commands start at once and a killed build left its lock', async () => {
    clone.write('packages/cli/dist/stamps/lock', await clone.node('-p', 'process.pid'));
    clone.write(added, "console.log('first');");
    clone.write(main, `import './added.ts';\n${original}`);
    const start = async (): Promise<number> => {
      assert.match(await version(), /^first\njackdaw /);
      return builtMs();
    };
    assert.equal(new Set(await Promise.all([start(), start(), start()])).size, 1);
  });

  test('is rebuilt for jackdaw/testing after a file is replaced by an older one of the same size', async () => {
    clone.restore(added, "console.log('older');");
    const env = { JACKDAW_NUM_PARTITIONS: 'invalid' };
    assert.equal(await clone.run(process.execPath, ['-e', "require('jackdaw/testing')"], env), 'older\n');
    const isCached = await clone.node('-p', "require('./packages/cli/bin/bundle.js').loadBundle().isCached");
    assert.equal(isCached, 'older\ntrue\n', "the broker that warms the code cache ignores the user's settings");
  });

  test('is not run after one of its sources is deleted', async () => {
    fs.unlinkSync(clone.path(added));
    await assert.rejects(version(), { stdout: '', stderr: /Could not resolve "\.\/added\.ts"[^]*NOT_BUILT/ });
  });

  test('is rebuilt after a git checkout', async () => {
    await clone.run('git', ['checkout', '--', main]);
    assert.match(await version(), /^jackdaw /);
  });

  test('is used instead of stale modules under coverage, and a profile rejects them', async () => {
    clone.write('packages/cli/dist/src/main.js', "export const main = () => console.log('stale');");
    const env = { NODE_V8_COVERAGE: clone.path('coverage') };
    assert.match(await clone.run(process.execPath, ['bin/jackdaw', 'version'], env), /^jackdaw /);
    await assert.rejects(clone.node('packages/cli/bin/modules.js', 'version'), { stdout: '', stderr: /NOT_BUILT/ });
  });

  test('of jackdaw/queue refuses to load after an edit, until a command has rebuilt it', async () => {
    fs.appendFileSync(clone.path('packages/queue/src/index.ts'), "export const mark = 'edited';");
    const mark = (): Promise<string> => clone.node('-p', "require('jackdaw/queue').mark");
    await assert.rejects(mark(), { stderr: /sources of jackdaw\/queue have changed/ });
    await version();
    assert.equal(await mark(), 'edited\n');
  });

  test('reports the version that it was built from, which is that of package.json', async () => {
    const manifest = fs.readFileSync(clone.path('packages/cli/package.json'), 'utf8');
    const built = (JSON.parse(manifest) as { version: string }).version;
    // An older release's launcher does not rebuild, and so runs this bundle after a checkout of that release.
    clone.write('packages/cli/package.json', manifest.replace(built, '0.1.0'));
    const printed = await clone.node('-e', "require('./packages/cli/bin/bundle.js').loadBundle().exports.main(['--version'])");
    clone.write('packages/cli/package.json', manifest);
    assert.equal(printed, `jackdaw ${built}\n`);
  });

  test('of a worker thread is rebuilt after an edit to a file that only the thread loads', async () => {
    fs.appendFileSync(clone.path('packages/cli/src/task-process-main.ts'), "console.log('edited thread');");
    await version();
    assert.match(fs.readFileSync(clone.path('packages/broker/dist/task-process.cjs'), 'utf8'), /edited thread/);
  });
});

describe('the modules', () => {
  const projects = ['package.json', 'tsconfig.json', 'test/tsconfig.json'].map((name) => `packages/base/${name}`);
  const clone = new Clone([...buildFiles, 'packages/cli/bin', ...projects]);
  const source = 'packages/base/src/value.ts';
  const exporting = (value: string): string => `export const value: string = '${value}';`;
  const fullBuild = (): Promise<string> => clone.node('-e', "import('./scripts/modules.mjs').then((m) => m.compileAll())");
  const compiledValue = (): Promise<string> => clone.node('packages/base/dist/test/value.test.js');
  const quickTest = (): Promise<string> => clone.node('scripts/run-tests.mjs', '--build', 'value');
  const tsconfig = JSON.stringify({ files: [], references: [{ path: clone.path('packages/base/test') }] });
  for (const project of ['.', 'packages/console/pages', 'test/console']) clone.write(`${project}/tsconfig.json`, tsconfig);
  clone.write('packages/base/test/value.test.ts', "import { value } from '../src/value.ts';\nconsole.log(`<${value}>`);");

  test('are transpiled for selected tests without a type check or a bundle, but a full build checks the types', async () => {
    clone.write(source, "export const value: number = 'first';");
    assert.match(await quickTest(), /<first>/);
    assert.equal(fs.existsSync(clone.path('packages/cli/dist')), false);
    await assert.rejects(fullBuild(), { stderr: /TS2322/ });
  });

  test('are compiled again after an edit that only selected tests have seen is reverted', async () => {
    clone.write(source, exporting('first'));
    await fullBuild();
    clone.write(source, exporting('other'));
    assert.match(await quickTest(), /<other>/);
    clone.write(source, exporting('first'));
    await clone.node('node_modules/typescript/bin/tsc', '-b');
    assert.equal(await compiledValue(), '<first>\n');
  });

  test('follow a file that is replaced by an older one', async () => {
    clone.restore(source, exporting('older'));
    await fullBuild();
    assert.equal(await compiledValue(), '<older>\n');
    clone.restore(source, exporting('again'));
    assert.match(await quickTest(), /<again>/);
  });

  test('disappear with their source, and return with it', async () => {
    await fullBuild();
    fs.renameSync(clone.path(source), clone.path('moved'));
    await assert.rejects(quickTest(), { stdout: /ERR_MODULE_NOT_FOUND/ });
    fs.renameSync(clone.path('moved'), clone.path(source));
    await fullBuild();
    assert.equal(await compiledValue(), '<again>\n');
  });
});
