/** Tests when a broker or voter can be stopped safely. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasVoterToSpare, machineRestartVerdict, restartVerdict, someNames } from '../../src/index.ts';

const anyone = () => true;

function partition(isr: number[], { replicaCount = 3, minIsr = 2 } = {}) {
  return { isr, replicaCount, minIsr };
}

test('a broker may stop when its partitions keep enough replicas in sync', () => {
  assert.equal(restartVerdict(partition([1, 2, 3]), anyone), 'spared');
  const verdicts = [1, 2, 3].map((id) => restartVerdict(partition([1, 2]), (other) => other === id));
  assert.deepEqual(verdicts, ['atRisk', 'atRisk', 'spared'], 'broker 3 is no longer in its ISR');
});

test('the last healthy replica may not stop, even if any restart interrupts its partition', () => {
  const pair = { replicaCount: 2, minIsr: 2 };
  const sick = new Set([2]);
  const verdicts = [1, 2].map((id) => restartVerdict(partition([1, 2], pair), (other) => other === id, sick));
  assert.deepEqual(verdicts, ['atRisk', 'interrupted']);
  assert.equal(restartVerdict(partition([1], pair), anyone), 'atRisk');
  assert.equal(machineRestartVerdict(partition([1, 2], pair), new Set([1]), sick), 'atRisk');
  assert.equal(machineRestartVerdict(partition([1, 2], pair), new Set([1, 2])), 'interrupted');
});

test('partitions with no more replicas than min ISR are reported as interrupted', () => {
  assert.equal(restartVerdict(partition([1], { replicaCount: 1, minIsr: 1 }), anyone), 'interrupted');
  assert.equal(restartVerdict(partition([1, 2, 3], { minIsr: 3 }), anyone), 'interrupted');
  assert.equal(restartVerdict(partition([1, 2], { minIsr: 3 }), anyone), 'interrupted');
});

test('the last in-sync replica is at risk even with a min ISR of 1', () => {
  assert.equal(restartVerdict(partition([2], { minIsr: 1 }), anyone), 'atRisk');
  assert.equal(restartVerdict(partition([1, 2], { minIsr: 1 }), anyone), 'spared');
});

test('a machine may stop when its partitions keep enough replicas in sync on other machines', () => {
  const machine = new Set([1, 1001]);
  assert.equal(machineRestartVerdict(partition([1, 2, 3]), machine), 'spared');
  assert.equal(machineRestartVerdict(partition([1, 1001, 2]), machine), 'atRisk', 'either broker alone could stop');
  assert.equal(machineRestartVerdict(partition([1001, 2]), machine), 'atRisk');
  assert.equal(machineRestartVerdict(partition([2]), machine), 'spared', 'the machine has no in-sync replica to lose');
  assert.equal(machineRestartVerdict(partition([1], { replicaCount: 1, minIsr: 1 }), machine), 'interrupted');
  assert.equal(machineRestartVerdict(partition([2], { replicaCount: 1, minIsr: 1 }), machine), 'spared');
});

test('a voter may stop if the remaining voters are a majority', () => {
  const spares = (voters: number, running: number) => hasVoterToSpare({ voters, running });
  assert.deepEqual([spares(3, 3), spares(3, 2), spares(5, 4), spares(5, 3)], [true, false, true, false]);
  assert.deepEqual(
    [3, 5].map((voters) => hasVoterToSpare({ voters, running: voters }, 2)),
    [false, true],
  );
});

test('a long list of names is truncated with a count of the rest', () => {
  assert.equal(someNames(['a', 'b']), 'a, b');
  assert.equal(someNames(['a', 'b', 'c', 'd', 'e', 'f', 'g']), 'a, b, c, d, e and 2 more');
  assert.equal(someNames(['a', 'b', 'c', 'd', 'e'], 90), 'a, b, c, d, e and 85 more');
});
