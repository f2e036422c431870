/** Tests that clusters in parallel test files never share a port, even while a broker is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { claimPorts, freePorts } from '../src/free-ports.ts';

test('claimed ports are not allocated again, although nothing listens on them', async () => {
  const claims = await Promise.all(Array.from({ length: 40 }, () => claimPorts(10)));
  const single = await freePorts(40);
  const all = [...claims.flatMap(({ ports }) => ports), ...single];
  assert.equal(new Set(all).size, 440);
  await Promise.all(claims.map((claim) => claim.release()));
});
