/** Tests the rate-limited reporting of unreachable voters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnreachedVoters } from '../../../src/core/quorum/unreached-voters.ts';

test('an unreachable voter is reported after five seconds and then once a minute', () => {
  let nowMs = 0;
  const reported: string[] = [];
  const clock = { monotonicMs: () => nowMs, wallMs: () => 0 };
  const voters = new UnreachedVoters(clock, ({ peer, address }) => reported.push(`${nowMs}: ${peer} at ${address}`));
  const list = 'the quorum';
  for (; nowMs < 70_000; nowMs += 100) {
    voters.onNotReached({ peer: 2, address: 'wrong-host:9093', reason: 'not found', list });
    if (nowMs < 4_000) voters.onNotReached({ peer: 3, address: 'late:9093', reason: 'refused', list });
    else voters.onReached(3);
  }
  assert.deepEqual(
    voters.named.map(({ peer }) => peer),
    [2],
  );
  voters.onReached(2);
  assert.deepEqual(voters.named, []);
  assert.deepEqual(reported, ['5000: 2 at wrong-host:9093', '65000: 2 at wrong-host:9093']);
});
