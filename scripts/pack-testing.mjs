// `npm run pack:testing`: packs @jackdaw/testing, for people who install it from its file. Arguments go to `npm pack`, such as
// `-- --pack-destination DIR`.
//
// It holds what the package of the whole repository holds, under a name and with a door of its own. `npm pack` in
// packages/testing would name the other packages of the repository as dependencies, which no registry has.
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
  for (const path of whole.files.filter((/** @type {string} */ file) => !file.includes('*')))
    cpSync(join(root, path), join(directory, path), { recursive: true });
  cpSync(join(root, 'protos'), join(directory, 'protos'), { recursive: true });
  cpSync(join(root, 'LICENSE'), join(directory, 'LICENSE'));
  // Links to other pages lead nowhere from there.
  const guide = readFileSync(join(root, 'docs/testing.md'), 'utf8').replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  writeFileSync(join(directory, 'README.md'), guide);
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  // The file goes where the command was given, if no other place is named.
  const destination = `--pack-destination=${process.env.INIT_CWD ?? resolve()}`;
  const args = ['pack', directory, '--ignore-scripts', destination, ...process.argv.slice(2)];
  process.exitCode = runNpm(args);
} finally {
  rmSync(directory, { recursive: true, force: true });
}
