/** Tests the controller's verdicts on sick brokers: whom it blames, what it changes, and when it readmits them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ApiKey,
  ErrorCode,
  lagLevels,
  type DescribeSickBrokersResponse,
  type SidelineBrokerResponseDraft,
} from '@jackdaw/protocol';
import { decodeSnapshot, encodeSnapshot, type HealthReport } from '../../src/index.ts';
import { TestController, testUuid } from '../fixtures.ts';

type Reports = Record<number, Partial<HealthReport> | 'silent'>;

function newCluster(config: Record<string, string> = {}, locations: { rack?: string; machine?: string }[] = [{}, {}, {}]) {
  const cluster = TestController.withBrokers([], { staticConfig: new Map(Object.entries(config)) });
  for (const [index, location] of locations.entries()) cluster.startBroker(index + 1, location);
  cluster.createTopic('orders', [[3, 1, 2]]);
  return cluster;
}

/** Lets time pass while the brokers send these reports. Returns the brokers that are then sidelined, with the reasons. */
function run(cluster: TestController, seconds: number, reports: Reports = {}): string {
  for (let step = 0; step < 4 * seconds; step++) {
    cluster.nowMs += 250;
    for (const id of cluster.image.brokers.keys()) {
      const report = reports[id] ?? {};
      cluster.silences.set(id, report === 'silent' ? (cluster.silences.get(id) ?? 0) + 250 : 0);
      if (report !== 'silent') cluster.heartbeat(id, report);
    }
    cluster.tick();
  }
  return [...cluster.image.brokers.values()]
    .flatMap(({ brokerId, sideline }) => (sideline ? `${brokerId} ${sideline.reason}` : []))
    .join();
}

function restart(cluster: TestController, brokerId: number): void {
  cluster.controller.onBrokerGone(brokerId);
  cluster.tick();
  cluster.startBroker(brokerId, { incarnationId: testUuid('R', cluster.nextIndex) });
}

function stateOf(cluster: TestController, topic = 'orders'): string {
  const partition = cluster.committed.topicByName(topic)?.partitions.get(0) ?? assert.fail();
  return `${partition.leader}:${partition.isr.toSorted((a, b) => a - b).join('')}`;
}

function lagging(level: keyof typeof lagLevels, ...ids: number[]): Partial<HealthReport> {
  return { laggingReplicas: ids.map((brokerId) => ({ brokerId, level: lagLevels[level], lagMs: 400 })) };
}

function sickOf(cluster: TestController) {
  return (cluster.handle(ApiKey.DescribeSickBrokers, {}).response as DescribeSickBrokersResponse).brokers;
}

function byHand(cluster: TestController, brokerId: number, isSidelined: boolean) {
  return cluster.handle(ApiKey.SidelineBroker, { brokerId, isSidelined }).response as SidelineBrokerResponseDraft;
}

const slowDisk = { slowestLogDir: '/data/b', fsyncMs: 300 };
const hungDisk = { slowestLogDir: '/data/b', fsyncMs: 5_000 };
const fullDisk = { fullLogDir: '/data/b', isLowOnSpace: true };
const nearlyFull = { isLowOnSpace: true };
const hungMetadata = { metadataStallMs: 4_000 };
const thirdDiskSlow: Reports = { 1: lagging('behind', 3), 3: slowDisk };

const diagnoses: [string, Reports, string][] = [
  ['a slow disk', thirdDiskSlow, '3 disk'],
  ['a hung metadata disk', { 2: hungMetadata }, '2 disk'],
  ['a full follower', { 1: lagging('stalled', 3), 3: fullDisk }, '3 disk'],
  ['a full leader that causes no lag', { 3: fullDisk }, '3 disk'],
  ['a full disk beside a slow one', { 1: lagging('behind', 2), 2: slowDisk, 3: fullDisk }, '3 disk'],
  ['a hung disk beside a full one', { 1: lagging('stalled', 2, 3), 2: hungDisk, 3: fullDisk }, '2 disk'],
  ['a full disk on every broker', { 1: { ...fullDisk, ...lagging('stalled', 3) }, 2: fullDisk, 3: fullDisk }, ''],
  ['a full disk on two brokers of three', { 1: lagging('stalled', 2, 3), 2: fullDisk, 3: fullDisk }, ''],
  ['a full disk among nearly full ones', { 1: { ...nearlyFull, ...lagging('stalled', 3) }, 2: nearlyFull, 3: fullDisk }, ''],
  ['a slow disk among full ones', { 1: { ...fullDisk, ...lagging('behind', 3) }, 2: fullDisk, 3: slowDisk }, ''],
  ['a hung metadata disk on every broker', { 1: hungMetadata, 2: hungMetadata, 3: hungMetadata }, ''],
  ['a nearly full disk', { 3: nearlyFull }, ''],
  ['a slow follower', { 1: lagging('late', 2), 3: lagging('late', 2) }, '2 slow'],
  ['a leader that is cut off', { 3: lagging('stalled', 1, 2) }, '3 link'],
  ['a broken link', { 3: lagging('stalled', 1), 1: lagging('stalled', 3) }, '1 link'],
  ['a silent broker', { 3: 'silent' }, '3 silent'],
  ['a slow disk that holds up nothing', { 3: slowDisk }, ''],
  ['a distant follower', { 1: lagging('behind', 3) }, ''],
  ['two slow disks', { 1: lagging('stalled', 2, 3), 2: slowDisk, 3: slowDisk }, ''],
  ['lag everywhere', { 1: lagging('late', 2), 2: lagging('late', 3), 3: lagging('late', 1) }, ''],
  ['a silent majority', { 2: 'silent', 3: 'silent' }, ''],
];
for (const [name, reports, verdict] of diagnoses) {
  test(`${name} sidelines ${verdict === '' ? 'no broker' : `broker ${verdict[0]}`}`, () => {
    assert.equal(run(newCluster(), 2, reports), verdict);
  });
}

test('the brokers of one machine with a bad link are sidelined together', () => {
  const cluster = newCluster(
    {},
    ['a', 'b', 'c', 'a', 'b', 'c'].map((machine) => ({ machine })),
  );
  assert.equal(run(cluster, 2, { 1: lagging('late', 3), 5: lagging('late', 6) }), '3 slow,6 slow');
});

test('A31: a sidelined broker loses its leaderships, but stays in the ISRs that cannot spare it', () => {
  const cluster = newCluster();
  cluster.createTopic('single', [[3]]);
  cluster.createTopic('pair', [[3, 1]]);
  cluster.createTopic('strict', [[3, 1, 2]], [['min.insync.replicas', '3']]);
  run(cluster, 2, thirdDiskSlow);
  assert.deepEqual(
    ['orders', 'single', 'pair', 'strict'].map((topic) => stateOf(cluster, topic)),
    ['1:12', '3:3', '1:13', '1:123'],
  );
  const [{ detail, keptPartitions } = assert.fail()] = sickOf(cluster);
  assert.equal(detail, 'fsyncs in /data/b take 300 ms');
  assert.deepEqual(keptPartitions, ['single-0', 'pair-0', 'strict-0']);
});

test('A31: a verdict leaves no ISR in one rack or on one machine if it spanned several', () => {
  for (const level of ['rack', 'machine']) {
    for (const [sites, state] of [
      ['aab', '1:123'],
      ['abb', '1:12'],
      ['aaa', '1:12'],
    ] as const) {
      const cluster = newCluster(
        {},
        sites.split('').map((site) => ({ [level]: site })),
      );
      run(cluster, 2, thirdDiskSlow);
      assert.equal(stateOf(cluster), state, `${level}s ${sites}`);
    }
  }
});

test('a sidelined broker is in an ISR only while another replica is missing', () => {
  const cluster = newCluster();
  run(cluster, 2, thirdDiskSlow);
  cluster.alterIsr('orders', [1, 2, 3]);
  assert.equal(stateOf(cluster), '1:12');
  cluster.alterIsr('orders', [1]);
  cluster.alterIsr('orders', [1, 3]);
  run(cluster, 1);
  assert.equal(stateOf(cluster), '1:13');
  cluster.alterIsr('orders', [1, 2, 3]);
  run(cluster, 1);
  assert.equal(stateOf(cluster), '1:12');
});

test('a silent broker is fenced early only if no ISR needs it', () => {
  for (const isNeeded of [false, true]) {
    const cluster = newCluster();
    if (isNeeded) cluster.createTopic('pair', [[3, 1]]);
    run(cluster, 2, { 3: 'silent' });
    assert.equal(cluster.image.brokers.get(3)?.fenced, !isNeeded);
    run(cluster, 7.25, { 3: 'silent' });
    assert.equal(cluster.image.brokers.get(3)?.fenced, true);
  }
});

test('probation starts when the broker keeps pace, and doubles after a relapse', () => {
  const cluster = newCluster();
  for (const seconds of [30, 60]) {
    run(cluster, 40, thirdDiskSlow);
    assert.equal(run(cluster, seconds - 1), '3 disk');
    assert.equal(run(cluster, 2), '');
    cluster.alterIsr('orders', [1, 2, 3]);
  }
});

test('a full broker stays sidelined until it has space, even if the others fill up too', () => {
  const cluster = newCluster();
  assert.equal(run(cluster, 40, { 3: fullDisk }), '3 disk');
  assert.equal(stateOf(cluster), '1:12');
  assert.equal(run(cluster, 40, { 1: fullDisk, 2: fullDisk, 3: fullDisk }), '3 disk');
  assert.deepEqual(
    sickOf(cluster).map(({ detail, obstacle }) => [detail, obstacle]),
    ['the other brokers are no better', 'the other brokers are no better', null].map((obstacle) => ['/data/b is full', obstacle]),
  );
  assert.equal(run(cluster, 31), '');
});

test('probation ends early if another broker falls sick', () => {
  const cluster = newCluster();
  run(cluster, 2, thirdDiskSlow);
  assert.equal(run(cluster, 3, { 1: lagging('behind', 2), 2: slowDisk }), '2 disk');
});

const lastingFaults: [string, Reports, string][] = [
  ['a slow disk', thirdDiskSlow, '3 disk'],
  ['a full disk', { 3: fullDisk }, '3 disk'],
  ['a slow network', { 1: lagging('late', 3) }, '3 slow'],
];
for (const [name, reports, verdict] of lastingFaults) {
  test(`a restart does not hide ${name}, nor shorten the probation once the fault has shown again`, () => {
    const cluster = newCluster();
    run(cluster, 2, reports);
    restart(cluster, 3);
    assert.equal(run(cluster, 4), verdict);
    assert.equal(run(cluster, 10, reports), verdict);
    assert.equal(run(cluster, 29), verdict);
    assert.equal(run(cluster, 2), '');
  });

  test(`a restart that cures ${name} shortens the probation to 6 s, despite late reports of the fault`, () => {
    const cluster = newCluster();
    run(cluster, 2, reports);
    restart(cluster, 3);
    run(cluster, 2, reports);
    assert.equal(run(cluster, 5.25), verdict);
    assert.equal(sickOf(cluster)[0]?.readmitInMs, 1_000);
    assert.equal(run(cluster, 1), '');
  });
}

test("a restart ends the verdict on a silent broker, but not an operator's", () => {
  const cluster = newCluster();
  assert.equal(run(cluster, 2, { 3: 'silent' }), '3 silent');
  restart(cluster, 3);
  assert.equal(run(cluster, 0), '');
  assert.deepEqual([byHand(cluster, 3, true).isChanged, byHand(cluster, 3, true).isChanged], [true, false]);
  restart(cluster, 3);
  cluster.failOver();
  assert.equal(run(cluster, 40), '3 operator');
  assert.deepEqual(decodeSnapshot(encodeSnapshot(cluster.image), { index: 1, term: 1 }).brokers, cluster.image.brokers);
  byHand(cluster, 3, false);
  assert.equal(run(cluster, 0), '');
});

test('an operator cannot sideline an unknown broker or the last one', () => {
  const cluster = newCluster();
  const codes = [9, 1, 2, 3].map((id) => byHand(cluster, id, true).errorCode);
  assert.deepEqual(codes, [ErrorCode.BROKER_ID_NOT_REGISTERED, 0, 0, ErrorCode.INVALID_REQUEST]);
});

test('no verdict comes before a timeout that the user has set', () => {
  const patient = newCluster({ 'broker.session.timeout.ms': '20000' });
  assert.equal(run(patient, 2, { 3: 'silent' }), '');
  assert.equal(run(patient, 17, { 1: lagging('stalled', 3), 3: 'silent' }), '');
  assert.equal(run(patient, 3, { 1: lagging('stalled', 3) }), '');
  const cluster = newCluster({ 'replica.lag.time.max.ms': '10000' });
  assert.equal(run(cluster, 9, thirdDiskSlow), '');
  assert.match(sickOf(cluster)[0]?.obstacle ?? '', /replica\.lag\.time\.max\.ms/);
  assert.equal(run(cluster, 2, thirdDiskSlow), '3 disk');
});

test('nothing is sidelined if that is turned off', () => {
  const off = newCluster({ 'jackdaw.sideline.enable': 'false' });
  assert.equal(run(off, 5, thirdDiskSlow), '');
  assert.equal(sickOf(off)[0]?.obstacle, 'jackdaw.sideline.enable is false');
});

test("the controller's own pause does not count toward sessions", () => {
  const cluster = newCluster();
  cluster.nowMs += 12_000;
  cluster.controller.onPause(12_000, cluster.nowMs);
  assert.deepEqual(cluster.tick().records, []);
  cluster.nowMs += 9_001;
  assert.equal(cluster.tick().events.filter(({ type }) => type === 'broker-fenced').length, 3);
});

test('a controller that is overloaded itself waits longer for a silent broker', () => {
  const cluster = newCluster();
  cluster.controller.onPause(500, cluster.nowMs);
  assert.equal(run(cluster, 2, { 3: 'silent' }), '');
  assert.equal(run(cluster, 1, { 3: 'silent' }), '3 silent');
});

test('a verdict against the wrong end of a link is corrected when a second link fails', () => {
  const cluster = newCluster();
  assert.equal(run(cluster, 2, { 3: lagging('stalled', 2) }), '2 link');
  assert.equal(run(cluster, 3, { 3: lagging('stalled', 1, 2) }), '3 link');
});

test('a broker that an operator has readmitted is sidelined again only on new evidence', () => {
  const cluster = newCluster();
  run(cluster, 2, thirdDiskSlow);
  byHand(cluster, 3, false);
  assert.equal(run(cluster, 4, thirdDiskSlow), '');
  assert.equal(run(cluster, 2, thirdDiskSlow), '3 disk');
});

test('a broker that an operator has sidelined replaces one that falls sick', () => {
  const cluster = newCluster();
  byHand(cluster, 2, true);
  run(cluster, 2, thirdDiskSlow);
  assert.equal(stateOf(cluster), '1:13');
  cluster.alterIsr('orders', [1, 2, 3]);
  run(cluster, 1, thirdDiskSlow);
  assert.equal(stateOf(cluster), '1:12');
});

test('a verdict names the disk once the broker has reported it, and keeps its time', () => {
  const cluster = newCluster();
  assert.equal(run(cluster, 2, { 1: lagging('late', 3) }), '3 slow');
  const sinceMs = sickOf(cluster)[0]?.sinceMs;
  assert.equal(run(cluster, 1, thirdDiskSlow), '3 disk');
  assert.equal(sickOf(cluster)[0]?.sinceMs, sinceMs);
});
