/**
 * Checks that the container image can replace Kafka's images: with `docker run`, in Compose files, and in Testcontainers.
 *
 *     node dist/test/containers/main.js [WORD…]      only the checks whose name contains one of the words
 *     … --image NAME                                 use this image instead of building one
 *
 * Exits with 0 if all checks pass, with 1 if one fails, and with 77 if one was skipped.
 */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { MissingProgramError } from '../peer/missing-program.ts';
import { composeChecks } from './compose-files.ts';
import { dockerRunChecks } from './docker-run.ts';
import { docker, tryDocker } from './docker.ts';
import { testcontainersChecks } from './testcontainers.ts';

const skippedCode = 77;
const root = fileURLToPath(new URL('../../../', import.meta.url));
const { values: options, positionals: words } = parseArgs({ options: { image: { type: 'string' } }, allowPositionals: true });
/** The name that the manual recommends. */
const image = options.image ?? 'jackdaw-test:8.0.0';

process.exitCode = await run();

async function run(): Promise<number> {
  const all = [...dockerRunChecks, ...composeChecks, ...testcontainersChecks];
  const checks = all.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
  if (checks.length === 0) {
    console.error(`no check's name contains ${words.join(' or ')}. The names:\n${all.map(({ name }) => name).join('\n')}`);
    return 1;
  }
  if ((await tryDocker('info')).code !== 0) {
    console.error('SKIPPED: no container engine is running');
    return skippedCode;
  }
  if (options.image === undefined) await docker('build', '-f', `${root}deploy/Dockerfile`, '-t', image, root);
  const counts = { passed: 0, failed: 0, skipped: 0 };
  for (const check of checks) {
    try {
      await check.run(image);
      console.log(`ok    ${check.name}`);
      counts.passed++;
    } catch (error) {
      const isSkipped = error instanceof MissingProgramError;
      console.log(`${isSkipped ? 'SKIPPED:' : 'FAILED'} ${check.name}: ${String(error)}`);
      counts[isSkipped ? 'skipped' : 'failed']++;
    }
  }
  console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
  return counts.failed > 0 ? 1 : counts.skipped > 0 ? skippedCode : 0;
}
