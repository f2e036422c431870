/** Tests that clusters in parallel test files never share a port, even while a broker is down. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { claimPorts, freePorts } from '../src/free-ports.ts';

test('claimed ports are not allocated again, although nothing listens on them', async () => {
  const claims = await Promise.all(Array.from({ length: 40 }, () => claimPorts(10)));
  const single = await freePorts(40);
  const all = [...claims.flatMap(({ ports }) => ports), ...single];
  assert.equal(new Set(all).size, 440);
  await Promise.all(claims.map((claim) => claim.release()));
});

test('another process gets none of the single ports of this one, and its own do not keep it alive', async () => {
  const ours = await freePorts(200);
  const module = JSON.stringify(import.meta.resolve('../src/free-ports.js'));
  const program = `console.log(JSON.stringify(await (await import(${module})).freePorts(200)))`;
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    encoding: 'utf8',
    timeout: 60_000,
  });
  assert.equal(new Set([...ours, ...(JSON.parse(output) as number[])]).size, 400);
});
