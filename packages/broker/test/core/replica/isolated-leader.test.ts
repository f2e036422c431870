/** Tests which clients an isolated leader rejects (A26), and that losing only the controller has no effect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import { cannotAcknowledge, mayMissRecords, failIsolatedProducers } from '../../../src/core/replica/isolated-leader.ts';

function leaderWith(options: { isHeldUp: boolean; replicas: number }) {
  const failures: number[] = [];
  const leader = {
    replicas: Array.from({ length: options.replicas }, (_, i) => i + 1),
    waitingProducers: 1,
    isHeldUp: () => options.isHeldUp,
    failWaiting: (error: number) => void failures.push(error),
  };
  return { leader: leader as unknown as PartitionLeader, failures };
}

function services(isOutOfTouch: boolean, leaders: readonly PartitionLeader[]) {
  return {
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    scheduler: { defer: setImmediate },
    lifecycle: { isOutOfTouch, sessionTimeoutMs: 9_000 },
    replicas: { partitions: () => leaders.map((leader) => ({ leader })) },
  } as unknown as Pick<BrokerServices, 'clock' | 'scheduler' | 'lifecycle' | 'replicas'>;
}

test('A26: without a controller, only producers waiting for an unresponsive follower are failed', async () => {
  const stranded = leaderWith({ isHeldUp: true, replicas: 3 });
  const served = leaderWith({ isHeldUp: false, replicas: 3 });
  const broker = services(true, [stranded.leader, served.leader]);
  assert.deepEqual([cannotAcknowledge(broker, stranded.leader), cannotAcknowledge(broker, served.leader)], [true, false]);
  await failIsolatedProducers(broker);
  assert.deepEqual([stranded.failures, served.failures], [[ErrorCode.NOT_LEADER_OR_FOLLOWER], []]);
});

test('A26: with a controller, no producer is failed because of an unresponsive follower', async () => {
  const stranded = leaderWith({ isHeldUp: true, replicas: 3 });
  const broker = services(false, [stranded.leader]);
  await failIsolatedProducers(broker);
  assert.deepEqual([cannotAcknowledge(broker, stranded.leader), stranded.failures], [false, []]);
});

test('A26: a consumer at the log end is redirected only if the partition has other replicas', () => {
  const [alone, replicated] = [leaderWith({ isHeldUp: false, replicas: 1 }), leaderWith({ isHeldUp: false, replicas: 3 })];
  const broker = services(true, []);
  assert.deepEqual([mayMissRecords(broker, alone.leader), mayMissRecords(broker, replicated.leader)], [false, true]);
  assert.equal(mayMissRecords(services(false, []), replicated.leader), false);
});
