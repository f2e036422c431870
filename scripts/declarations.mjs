// Writes the type declarations of `jackdaw/queue` and `jackdaw/testing`. The public modules annotate all their exports, so tsc
// needs no other file for this, and takes a fraction of a second. `isolatedDeclarations` fails the build if one does not.
import { readFileSync } from 'node:fs';
import { root } from './project-files.mjs';
import { runNode, tsc } from './run-node.mjs';
import { write } from './stamps.mjs';

const errorModules = ['client-errors', 'job-timeout-error', 'postpone-job-error', 'reject-job-error', 'retry-job-error'];
/** The public modules of each package. The first one is the entry point. */
const publicModules = { queue: ['index', 'api', 'queue', 'worker', ...errorModules], testing: ['installed', 'api'] };
const scratch = 'packages/cli/dist/declarations';

/** @returns {Promise<import('./stamps.mjs').Built>} */
export async function writeDeclarations() {
  const modules = Object.entries(publicModules).flatMap(([name, files]) =>
    files.map((file, index) => ({
      source: `packages/${name}/src/${file}.ts`,
      emitted: `${scratch}/${name}/src/${file}.d.ts`,
      output: `packages/${name}/dist/types/${index === 0 ? 'index' : file}.d.ts`,
    })),
  );
  const inputs = modules.map(({ source }) => source);
  const isolated = ['--ignoreConfig', '--noCheck', '--noResolve', '--isolatedDeclarations', '--lib', 'es2025'];
  const emit = ['--declaration', '--emitDeclarationOnly', '--module', 'nodenext', '--rootDir', 'packages', '--outDir', scratch];
  await runNode([tsc, ...isolated, ...emit, ...inputs]);
  for (const { emitted, output } of modules) write(root + output, readFileSync(root + emitted));
  // These make TypeScript treat the declarations as CommonJS.
  const manifests = Object.keys(publicModules).map((name) => `packages/${name}/dist/types/package.json`);
  for (const path of manifests) write(root + path, '{ "type": "commonjs" }\n');
  return { inputs, outputs: [...manifests, ...modules.map(({ output }) => output)] };
}
