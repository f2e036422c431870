// The esbuild options that all server-side bundles share. They bundle the TypeScript sources, so tsc need not run first.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { root } from './project-files.mjs';

const packages = readdirSync(`${root}packages`)
  .map((name) => `packages/${name}`)
  .filter((directory) => existsSync(`${root}${directory}/package.json`));

/**
 * Returns the source of a compiled module.
 * @param {string} path
 */
export function sourcePath(path) {
  return path.replace(/(^|\/)dist\//, '$1').replace(/\.js$/, '.ts');
}

/** Maps each export of a workspace package to its source. The manifests name only the compiled modules. */
function aliases() {
  const entries = packages.flatMap((directory) => {
    /** @type {{ name: string, exports: Record<string, { default: string }> }} */
    const { name, exports } = JSON.parse(readFileSync(`${root}${directory}/package.json`, 'utf8'));
    return Object.entries(exports).map(([key, to]) => [name + key.slice(1), `./${directory}${sourcePath(to.default).slice(1)}`]);
  });
  return Object.fromEntries(entries);
}

export const fromSources = /** @satisfies {import('esbuild').BuildOptions} */ ({
  absWorkingDir: root,
  alias: aliases(),
  bundle: true,
  platform: 'node',
  format: 'cjs',
  target: 'node26',
  write: false,
  metafile: true,
  logLevel: 'warning',
});

/** The files that decide how the sources are resolved and compiled. */
export const configFiles = [
  'package-lock.json',
  'tsconfig.base.json',
  'tsconfig.node.json',
  ...packages.flatMap((directory) => [`${directory}/package.json`, `${directory}/tsconfig.json`]),
];

/** @param {import('esbuild').OutputFile[]} outputFiles */
export function textOf([file]) {
  if (file === undefined) throw new Error('esbuild produced no output');
  return file.text;
}
