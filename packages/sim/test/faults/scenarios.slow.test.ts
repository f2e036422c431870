/**
 * Tests that each fault scenario passes all checks and reaches the coverage point that it was designed for.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { runInTurn } from '../../src/batch/in-turn.ts';
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import { compactionScenarios } from '../../src/cluster/compaction-scenarios.ts';
import { diskScenarios } from '../../src/cluster/disk-scenarios.ts';
import { lastScenarios, extraScenarios } from '../../src/cluster/extra-scenarios.ts';
import { withQuorumScenario } from '../../src/cluster/quorum-scenarios.ts';
import { replicationScenarios } from '../../src/cluster/replication-scenarios.ts';
import { withScenario } from '../../src/cluster/scenarios.ts';

/** Runs up to 16 plans that contain a fault of this kind. Returns whether any of the runs hits the coverage point. */
async function reached(kind: string, coveragePoint: string, draw = withScenario): Promise<boolean> {
  for (let seed = 1, left = 16; left > 0; seed++) {
    const plan = draw(new Prng(seed), calmPlan(seed));
    if (!plan.faults.some((fault) => fault.kind === kind)) continue;
    left--;
    const { failure, sometimes } = await runInTurn(plan);
    assert.equal(failure, null, `seed ${seed}: ${failure?.check ?? ''}: ${failure?.detail ?? ''}`);
    if (sometimes.has(coveragePoint)) return true;
  }
  return false;
}

const scenarios = [
  ['relay', 'fault: two replicas led in turns without each other'],
  ['unregister-away', 'broker: registers again after a stale broker epoch'],
  ['blink', 'controller: duplicate registration rejected'],
  ['promote-wiped', 'raft: vote rejected for an unknown directory id'],
  ['cut-snapshots', 'fault: a connection breaks while a snapshot is sent over it'],
  ['rot-index', 'fault: bits of indexes flip in a stopped broker'],
  ['rot-epoch', 'log: batch proved wrong by a later one'],
  ['rot-alone', 'fault: the only copy at hand is damaged'],
  ['rot-behind', 'fault: records are damaged before a follower has them'],
] as const;

for (const [kind, coveragePoint] of scenarios) {
  test(`the ${kind} scenario reaches its coverage point and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint), coveragePoint);
  });
}

const replicationCases = [
  ['relay-tail', 'fault: a leader returns with unreplicated records'],
  ['clear-elr', 'fault: the minimum of a partition without a leader is set'],
  ['fenced-restart', 'fault: a broker serves again before its leader hears of its restart'],
  ['late-isr-change', 'fault: a member of the ISR is fenced while a change of it is under way'],
] as const;

for (const [kind, coveragePoint] of replicationCases) {
  test(`the ${kind} replication scenario reaches its coverage point and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint, (prng, plan) => withScenario(prng, plan, replicationScenarios)), coveragePoint);
  });
}

test('brokers that crash during compaction finish it after restarting and pass all checks (B15)', async () => {
  const draw: typeof withScenario = (prng, plan) => withScenario(prng, plan, compactionScenarios);
  assert.ok(await reached('cut-compaction', 'log: interrupted compaction finished', draw));
});

const diskCases = [
  ['cut-and-roll', 'fault: a log is truncated and rolls while its recovery point is written'],
  ['fail-in-sync', 'fault: a disk fails while files of a log are synced'],
  ['stop-while-hung', 'log: given up while it was being closed'],
  ['trim-and-fill', 'fault: the disk of a follower that has to begin inside a batch is full'],
  ['rot-twice', 'fault: a broker dies between truncating corruption and registering'],
] as const;

for (const [kind, coveragePoint] of diskCases) {
  test(`the ${kind} disk scenario reaches its coverage point and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint, (prng, plan) => withScenario(prng, plan, diskScenarios)), coveragePoint);
  });
}

const lastCases = [
  ['power-cut-all', 'log: retention waits for the snapshot of the producers'],
  ['rot-down', 'fault: records are damaged in a broker that is down for a moment'],
  ['cut-voter', 'fault: a voter loses its power when it has granted its vote'],
  ['fail-in-stop', 'fault: the database of the controller fails while it is stopped'],
] as const;

for (const [kind, coveragePoint] of lastCases) {
  test(`the ${kind} scenario of lastScenarios reaches its coverage point and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint, (prng, plan) => withScenario(prng, plan, lastScenarios)), coveragePoint);
  });
}

const quorumScenarios = [
  ['lone-leader', 'fault: a leader that was alone has the longer log'],
  ['lone-leader', 'fault: a leader of the quorum that was alone leads again'],
  ['half-told', 'raft: entry of an old term not committed by counting'],
  ['late-grant', 'fault: a pre-vote is on its way when its term has begun'],
] as const;

for (const [kind, coveragePoint] of quorumScenarios) {
  test(`the ${kind} quorum scenario reaches "${coveragePoint}" and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint, withQuorumScenario), coveragePoint);
  });
}

const extraCases = [
  ['bridge', 'raft: pre-vote ignored because the leader is fresh'],
  ['clock-jump', 'fault: a wall clock jumps back'],
  ['isolate', 'log: segments deleted by retention'],
  ['rebirth', 'fault: a topic is created again while one of its brokers is away'],
] as const;

for (const [kind, coveragePoint] of extraCases) {
  test(`the ${kind} scenario of extraScenarios reaches its coverage point and passes all checks`, async () => {
    assert.ok(await reached(kind, coveragePoint, (prng, plan) => withScenario(prng, plan, extraScenarios)), coveragePoint);
  });
}
