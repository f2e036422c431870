/** Tests which replicas and voters `cluster health` reports as sharing a machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { votersByMachine } from '@jackdaw/client';
import { partitionsSharingMachines, votersSharingMachines } from '../src/machines.ts';
import { brokerWith } from './balance/situations.ts';

/** Returns brokers 1, 2, … on these machines. */
function brokersOn(...machines: (string | null)[]) {
  return machines.map((machine, index) => brokerWith(index + 1, { machine, host: `${machine}.example` }));
}

function isReported(replicas: number[], brokers: ReturnType<typeof brokersOn>, closed: number[] = []): boolean {
  return partitionsSharingMachines([{ name: 'orders-0', replicas }], brokers, new Set(closed)).length > 0;
}

function quorumOf(voters: number[], hosts: Record<number, string> = {}) {
  const nodes = Object.entries(hosts).map(([id, host]) => ({ nodeId: Number(id), listeners: [{ name: 'C', host, port: 1 }] }));
  return { voters: voters.map((replicaId) => ({ replicaId })), nodes };
}

test('replicas that share a machine are reported only if another machine could take one', () => {
  const brokers = brokersOn('a', 'a', 'a', 'b', 'b');
  assert.equal(isReported([1, 4], brokers), false);
  assert.equal(isReported([1, 2], brokers), true);
  assert.equal(isReported([1, 2, 3], brokers), true);
  assert.equal(isReported([1, 2, 4], brokers), false, 'two machines cannot separate three replicas');
  assert.equal(isReported([1, 2], brokers, [4, 5]), false, 'the other machine is being drained');
  const down = brokers.map((broker) => ({ ...broker, isFenced: broker.machine === 'b' }));
  assert.equal(isReported([1, 2], down), false);
});

test('replicas are not reported if separating them would put them in one rack', () => {
  const racks = ['x', 'x', 'y', 'y', 'y', 'y'];
  const brokers = brokersOn('a', 'a', 'b', 'c', 'd', 'd').map((broker, index) => ({ ...broker, rack: racks[index] ?? null }));
  assert.equal(isReported([1, 2, 3, 4], brokers), false);
  assert.equal(isReported([1, 5, 6], brokers), true);
});

test('nothing is reported for a cluster on one machine, or for unknown machines', () => {
  for (const brokers of [brokersOn('a', 'a', 'a', 'a'), brokersOn('a', 'a', 'a', null), brokersOn(null, null, null, null)]) {
    assert.equal(isReported([1, 2], brokers), false);
    assert.deepEqual(votersSharingMachines(quorumOf([1, 2, 3]), brokers), []);
  }
});

test('voters that share a machine are reported only if another machine has none', () => {
  const brokers = brokersOn('a', 'a', 'b', 'c');
  assert.deepEqual(votersSharingMachines(quorumOf([2, 1, 3]), brokers), [{ machine: 'a', voters: [1, 2] }]);
  assert.deepEqual(votersSharingMachines(quorumOf([1, 3, 4]), brokers), []);
  assert.deepEqual(votersSharingMachines(quorumOf([1, 2, 3]), brokers.slice(0, 3)), []);
});

test("a controller-only voter's machine is inferred from its host", () => {
  const quorum = quorumOf([7, 8, 9, 10], { 7: 'a.example', 8: 'a', 9: 'controller.example' });
  assert.deepEqual(
    [...votersByMachine(quorum, brokersOn('a', 'b'))],
    [
      ['a', [7, 8]],
      ['controller.example', [9]],
    ],
  );
});
