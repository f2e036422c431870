/**
 * Tests a development cluster under Windows file semantics. `node dist/test/windows/main.js` runs it locally with emulated NTFS
 * rules.
 *
 * `main.js HERE THERE COMMAND…` runs `jackdaw` through COMMAND, as test/windows/wine.sh does. The files go in an empty
 * directory whose path is HERE for this process and THERE for the command.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DevCluster } from './dev-cluster.ts';
import { linuxWithRules } from './machine.ts';
import { steps } from './steps.ts';

const [here = '', there = '', ...command] = process.argv.slice(2);
const linesOfWine = /^(?:(?:[0-9a-f]+:)?err:|wine: |wine client error).*\n/gm;
const machine = command.length > 0 ? { command, env: process.env, noise: linesOfWine, here, there } : linuxWithRules();
const cluster = new DevCluster(machine);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => void cluster.dev('down').finally(() => process.exit(1)));
}
try {
  for (const { name, run } of steps) {
    const beganMs = performance.now();
    await run(cluster);
    console.log(`ok    ${name}, after ${((performance.now() - beganMs) / 1_000).toFixed(1)} s`);
  }
  if (command.length === 0) {
    console.log(`ok    rejected meanwhile: ${summarizeDenials()}`);
    rmSync(machine.here, { recursive: true });
  }
} catch (error) {
  console.error(error);
  console.error(`the cluster's files are in ${machine.here}`);
  process.exitCode = 1;
} finally {
  await cluster.closeClient();
  await cluster.dev('down').catch(() => undefined);
}

/**
 * Counts the operations that the NTFS emulation denied, by kind. Throws if no directory rename was denied, because the run then
 * proves nothing.
 */
function summarizeDenials(): string {
  const counts = new Map<string, number>();
  for (const [, what = ''] of readFileSync(join(machine.here, 'refusals'), 'utf8').matchAll(/not permitted, ([a-z ]+) '/gi)) {
    counts.set(what, (counts.get(what) ?? 0) + 1);
  }
  assert.ok((counts.get('rename directory') ?? 0) > 0, 'no directory was to be moved while a file in it was open');
  return [...counts].map(([what, count]) => `${count} × ${what}`).join(', ');
}
