// `npm run pack:testing` and `npm run pack:queue`: packs @jackdaw/testing or @jackdaw/queue as a tarball. The arguments after the
// library's name are passed to `npm pack`, such as `-- --pack-destination DIR`.
//
// The tarball has a part of the main package's files, with a different name and entry point. Running `npm pack` in the library's
// own folder would instead declare the other workspace packages as dependencies, and those are not published.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { licensesOf } from './licenses.mjs';
import { runNpm } from './run-npm.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const whole = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
/** @type {string[]} */
const files = whole.files.map((/** @type {string} */ path) => path.replace(/\/\*\.proto$/, ''));
const isOfQueue = (/** @type {string} */ path) => path.startsWith('packages/queue/');
const [library = '', ...npmArgs] = process.argv.slice(2);
const contents = {
  testing: { files: files.filter((path) => !isOfQueue(path)), dependencies: whole.dependencies, guide: 'docs/build/testing.md' },
  queue: {
    files: files.filter(isOfQueue),
    dependencies: { '@node-rs/crc32': whole.dependencies['@node-rs/crc32'] },
    guide: 'docs/build/queues.md',
  },
};
if (library !== 'testing' && library !== 'queue') throw new Error(`the library must be testing or queue, not "${library}"`);

const { name, description } = JSON.parse(readFileSync(join(root, `packages/${library}/package.json`), 'utf8'));
const entry = whole.exports[`./${library}`];
const manifest = {
  name,
  version: whole.version,
  description,
  license: whole.license,
  type: 'commonjs',
  main: entry.default,
  types: entry.types,
  exports: { '.': entry, './package.json': './package.json' },
  engines: whole.engines,
  dependencies: contents[library].dependencies,
};

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-pack-'));
try {
  for (const path of [...contents[library].files, 'LICENSE'])
    cpSync(join(root, path), join(directory, path), { recursive: true });
  if (library === 'queue') {
    const licenses = join(directory, 'packages/cli/dist/licenses.txt');
    mkdirSync(dirname(licenses), { recursive: true });
    // esbuild starts each module with a comment that has its path.
    const modules = readFileSync(join(root, entry.default), 'utf8').match(/(?<=^\/\/ )node_modules\/.+/gm) ?? [];
    const inputs = modules.map((path) => join(root, path));
    writeFileSync(licenses, licensesOf(inputs, { hasProtoFiles: false }));
  }
  // Strip the links, because the pages that they point to are not in the package.
  const guide = readFileSync(join(root, contents[library].guide), 'utf8').replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  writeFileSync(join(directory, 'README.md'), guide.replaceAll(`from 'jackdaw/${library}'`, `from '${name}'`));
  writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  // By default, write the tarball to the directory where npm was invoked.
  const destination = `--pack-destination=${process.env.INIT_CWD ?? resolve()}`;
  process.exitCode = runNpm(['pack', directory, '--ignore-scripts', destination, ...npmArgs]);
} finally {
  rmSync(directory, { recursive: true, force: true });
}
