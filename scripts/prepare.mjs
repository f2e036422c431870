// npm runs this script after `npm ci` in a clone, and before it packs a package that is installed from a git URL. It builds
// only what is shipped. `npm run build` also checks the types and compiles the tests.
//
// `npm install -g git+…` needs a workaround. npm clones the repository and runs `npm install` in the clone, but that inner
// install inherits the global setting. It installs no dev dependencies, and it replaces the package's target directory with a
// link to the clone, which deletes the dependencies that the outer install has already unpacked there. So the first run of this
// script installs the dev dependencies. The second run, just before packing, restores the directory and its dependencies.
import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freshFiles } from '../packages/cli/bin/freshness.js';
import { runNode } from './run-node.mjs';
import { runNpm } from './run-npm.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const isGlobal = process.env.npm_config_global === 'true';
/** Written by the first of the two runs. */
const marker = join(root, 'node_modules/.prepared-for-global-install');

/** @param {number} exitCode */
function exitOnFailure(exitCode) {
  if (exitCode !== 0) process.exit(exitCode);
}

/** Does nothing unless the target is a link to this clone. */
function restoreTargetDirectory() {
  const prefix = process.env.npm_config_global_prefix ?? process.env.npm_config_prefix ?? '';
  const target = join(prefix, process.platform === 'win32' ? 'node_modules' : 'lib/node_modules', 'jackdaw');
  if (!existsSync(target) || realpathSync(target) !== realpathSync(root)) return;
  rmSync(target);
  mkdirSync(target);
  copyDependencies(root, target);
}

/**
 * Copies a package's runtime dependencies, and theirs, from the clone. Of the optional ones, only this platform's are installed.
 * @param {string} packageDirectory
 * @param {string} target
 */
function copyDependencies(packageDirectory, target) {
  const { dependencies = {}, optionalDependencies = {} } = JSON.parse(
    readFileSync(join(packageDirectory, 'package.json'), 'utf8'),
  );
  const installed = Object.keys(optionalDependencies).filter((name) => existsSync(join(root, 'node_modules', name)));
  for (const name of [...Object.keys(dependencies), ...installed]) {
    const source = join(root, 'node_modules', name);
    cpSync(source, join(target, 'node_modules', name), { recursive: true });
    copyDependencies(source, target);
  }
}

// The first `npx jackdaw` links the clone into npm's cache. Do not make it wait for a build that is already up to date.
if (process.env.npm_command === 'exec' && freshFiles('all') !== null) process.exit();
if (!existsSync(join(root, 'node_modules/typescript'))) {
  const outerSettings = /^npm_config_(global|location|prefix|omit|include|package|package_lock_only|dry_run)$/i;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !outerSettings.test(name)));
  exitOnFailure(runNpm(['ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund'], env));
}
await runNode(['scripts/bundle.mjs']);
if (isGlobal && existsSync(marker)) restoreTargetDirectory();
else if (isGlobal) writeFileSync(marker, '');
