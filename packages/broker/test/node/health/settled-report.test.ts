/** Tests the /health/settled report for a cluster with many partitions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Slices } from '@jackdaw/base';
import type { MetadataImage, Sideline } from '@jackdaw/metadata';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { settledReport, type SettledInput } from '../../../src/node/health/settled-report.ts';

const ready = { isOk: true, reasons: [] };

/** Builds the report for topic `t`. Partitions have three replicas unless specified. */
function report(
  partitions: { isr: number[]; replicas?: number[]; addingReplicas?: number[]; leader?: number }[],
  { survey = {}, ...more }: Record<string, unknown> = {},
  sideline: Sideline | null = null,
) {
  const of = partitions.map((one, id) => [id, { replicas: [1, 2, 3], addingReplicas: [], ...one }] as const);
  const brokers = new Map([1, 2, 3].map((id) => [id, { brokerId: id, fenced: false, sideline: id === 1 ? sideline : null }]));
  const image = { topicsById: new Map([['id', { name: 't', partitions: new Map(of) }]]), brokers } as unknown as MetadataImage;
  const input = {
    ready,
    image,
    nodeId: 1,
    minIsrOf: () => 2,
    voterIds: [1, 2, 3],
    replacedVoterIds: [],
    survey: {
      members: { clusterId: 'c', brokers: [] },
      reliableNodes: [1],
      hasController: true,
      quorum: null,
      sickBrokers: sideline === null ? [] : [{ brokerId: 1, isSidelined: true, ...sideline }],
      silentNodes: [],
      unreachableBrokers: [],
      staleNodes: [],
      offlineControllers: [],
      reports: new Map(),
      ...(survey as object),
    },
    unreachedVoterIds: [],
    unreachedBy: [],
    ...more,
  } satisfies SettledInput;
  return settledReport(input, new Slices('test', systemPlatform));
}

test('many partitions are reported as a count, without the names of their topics', async () => {
  const { isOk, reasons } = await report(Array.from({ length: 1_000 }, () => ({ isr: [2, 3] })));
  assert.equal(isOk, false);
  assert.deepEqual(reasons, [
    '1000 partition(s) not in sync on this broker yet',
    '1000 partition(s) would fall below min.insync.replicas, or lose their last healthy replica, if another broker stopped',
  ]);
});

test('replicas being added are ignored, and single-replica partitions cause only a warning', async () => {
  const { isOk, warnings } = await report([
    { replicas: [2, 3, 4, 1], addingReplicas: [1], isr: [2, 3, 4] },
    { replicas: [2], isr: [2] },
  ]);
  assert.equal(isOk, true);
  assert.deepEqual(warnings, ['1 partition(s) interrupted whenever a broker that hosts them restarts']);
});

test('a broker has caught up when it is in sync with every leader, even if another broker is down', async () => {
  const isCaughtUp = async (...input: Parameters<typeof report>) => (await report(...input)).isCaughtUp;
  assert.equal(await isCaughtUp([{ isr: [1, 2] }, { isr: [3], leader: -1 }], { unreachedVoterIds: [3] }), true);
  assert.equal(await isCaughtUp([{ isr: [2, 3], leader: 2 }]), false);
  assert.equal(await isCaughtUp([{ isr: [1, 2] }], { survey: { hasController: false } }), false);
});

test("the features' warnings are only counted, because they may name topics", async () => {
  for (const isOk of [true, false]) {
    const { warnings } = await report([], { ready: { isOk, reasons: [], warnings: ['queue secret is overdue'] } });
    assert.deepEqual(warnings, ['this broker has 1 warning(s), which /health/ready lists']);
  }
});

test('an unreachable voter leaves the quorum with no voter to spare', async () => {
  assert.deepEqual((await report([], { unreachedVoterIds: [3] })).reasons, [
    'the quorum cannot lose another voter while 1 of 3 voters is down: 3',
  ]);
  assert.equal((await report([], { voterIds: [1] })).isOk, true, 'a single voter is never spared, and not waited for');
});

test('a voter with a replaced disk does not count, whether or not the leader has vacated its seat yet', async () => {
  for (const voterIds of [
    [1, 2, 3],
    [2, 3],
  ]) {
    assert.deepEqual((await report([], { voterIds, replacedVoterIds: [1] })).reasons, [
      'the quorum cannot lose another voter while 1 of 3 voters is catching up on a new disk: 1',
    ]);
  }
  assert.equal((await report([], { voterIds: [2, 3, 4, 5], replacedVoterIds: [1] })).isOk, true);
});

test('a node that knows no controller is not settled, whatever its metadata says', async () => {
  assert.deepEqual((await report([{ isr: [1, 2, 3] }], { survey: { hasController: false } })).reasons, [
    "no controller has confirmed that this broker's metadata is current",
  ]);
});

test('a broker is not settled on metadata that may be stale', async () => {
  assert.equal((await report([{ isr: [1, 2, 3] }])).isOk, true);
  const { isOk, reasons } = await report([], { survey: { staleNodes: [1] }, voterIds: [2] });
  assert.equal(isOk, false);
  assert.match(reasons.join(), /^node 1 has stale metadata/);
});

test('a sick node is neither a spare replica nor a spare voter', async () => {
  assert.deepEqual((await report([{ isr: [1, 2, 3] }], { survey: { staleNodes: [3] } })).reasons, [
    'node 3 has stale metadata; check its disk, and its link to the controller',
    '1 partition(s) would fall below min.insync.replicas, or lose their last healthy replica, if another broker stopped',
    'the quorum cannot lose another voter while 1 of 3 voters is sick: 3',
  ]);
});

test('a broker that an operator sidelined holds up a rolling restart only if a partition needs it', async () => {
  const sideline = { reason: 'operator', detail: 'an operator requested it', sinceMs: 0, probationMs: 0 } as const;
  assert.match(
    (await report([{ isr: [2, 3] }], {}, sideline)).reasons.join(),
    /jackdaw broker readmit 1`,1 partition\(s\) would fall/,
  );
  assert.equal((await report([{ isr: [2, 3, 4], replicas: [1, 2, 3, 4] }], {}, sideline)).isOk, true);
});
