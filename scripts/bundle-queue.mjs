// Builds what the installed package exports as `jackdaw/queue`: one CommonJS file for both `import` and `require`, and its type
// declarations. It is separate from the CLI's bundle, so that applications do not load the broker.
import { build } from 'esbuild';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const dist = fileURLToPath(new URL('../packages/queue/dist', import.meta.url));
const publicModules = ['index', 'api', 'queue', 'reject-job-error', 'retry-job-error', 'worker'];

export async function bundleQueue() {
  const outfile = join(dist, 'queue.cjs');
  const temporary = `${outfile}.${process.pid}.tmp`;
  await build({
    entryPoints: [join(dist, 'src/index.js')],
    absWorkingDir: join(dist, '../..'),
    outfile: temporary,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    // The codecs find their two unbundled dependencies with `createRequire`, which also accepts a path.
    define: { 'import.meta.url': '__filename' },
    logLevel: 'warning',
  });
  renameSync(temporary, outfile);
  const types = join(dist, 'types');
  mkdirSync(types, { recursive: true });
  writeFileSync(join(types, 'package.json'), '{ "type": "commonjs" }\n');
  for (const name of publicModules) {
    const declarations = readFileSync(join(dist, `src/${name}.d.ts`), 'utf8');
    writeFileSync(join(types, `${name}.d.ts`), declarations.replace(/\n\/\/# sourceMappingURL.*\s*$/, '\n'));
  }
}
