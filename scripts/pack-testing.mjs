// `npm run pack:testing`: packs @jackdaw/testing as a tarball. Arguments are passed to `npm pack`, such as `--
// --pack-destination DIR`.
//
// The tarball has the main package's files except the queue library, with a different name and entry point. Running `npm pack` in
// packages/testing would instead declare the other workspace packages as dependencies, and those are not published.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runNpm } from './run-npm.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const whole = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const { name, description } = JSON.parse(readFileSync(join(root, 'packages/testing/package.json'), 'utf8'));
const door = whole.exports['./testing'];

const manifest = {
  name,
  version: whole.version,
  description,
  license: whole.license,
  type: 'commonjs',
  main: door.default,
  types: door.types,
  exports: { '.': door, './package.json': './package.json' },
  engines: whole.engines,
  dependencies: whole.dependencies,
};

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-pack-'));
try {
  for (const path of whole.files.filter((/** @type {string} */ file) => !/\*|^packages\/queue/.test(file)))
    cpSync(join(root, path), join(directory, path), { recursive: true });
  cpSync(join(root, 'protos'), join(directory, 'protos'), { recursive: true });
  cpSync(join(root, 'LICENSE'), join(directory, 'LICENSE'));
  // Strip the links, because the pages that they point to are not in the package.
  const guide = readFileSync(join(root, 'docs/build/testing.md'), 'utf8').replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  writeFileSync(join(directory, 'README.md'), guide);
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  // By default, write the tarball to the directory where npm was invoked.
  const destination = `--pack-destination=${process.env.INIT_CWD ?? resolve()}`;
  const args = ['pack', directory, '--ignore-scripts', destination, ...process.argv.slice(2)];
  process.exitCode = runNpm(args);
} finally {
  rmSync(directory, { recursive: true, force: true });
}
