/**
 * Tests the active controller while its Raft node loses leadership. The node steps down immediately, but its soft state changes
 * only once that is on disk (simulator seeds 10383 and 11641). A fake node is used because this window is short.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import { encodeRecordBatch, jackdawLevel, type MetadataRecord } from '@jackdaw/metadata';
import type { RaftRole } from '@jackdaw/raft';
import { ControllerDriver, type ControllerDriverOptions } from '../../../src/core/quorum/controller-driver.ts';
import { MetadataState } from '../../../src/core/quorum/metadata-state.ts';
import type { QuorumDriver } from '../../../src/core/quorum/quorum-driver.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

/** The API key of ALLOCATE_PRODUCER_IDS, the simplest request that changes state. */
const allocateProducerIds = 67;
const alterConfigs = 33;
const notController = 41;
const staleBrokerEpoch = 77;

interface Quorum {
  role: RaftRole;
  term: number;
  lastIndex: number;
  transferringTo: number | null;
  readonly proposed: Uint8Array[];
  /** What proposals wait for. By default they commit at once. */
  committed?: Promise<void>;
}

/** `stored` is the metadata that the quorum already has. */
function startController(
  stored: readonly MetadataRecord[] = [],
  mayRaiseLevel: () => Promise<boolean> = () => assert.fail('the level needs no raise'),
): { driver: ControllerDriver; quorum: Quorum; metadata: MetadataState; clock: ManualClock } {
  const quorum: Quorum = { role: 'leader', term: 1, lastIndex: 1, transferringTo: null, proposed: [] };
  const metadata = new MetadataState();
  const clock = new ManualClock();
  /** A fake Raft node that commits proposals immediately while it is the leader. */
  const node = {
    get status() {
      return { ...quorum };
    },
    /** The last published soft state, which the step-down test never updates. */
    softState: { role: 'leader', term: 1, leaderId: 1 },
    silences: () => new Map(),
    propose(data: Uint8Array) {
      const rejection = quorum.role !== 'leader' ? 'notLeader' : quorum.transferringTo === null ? null : 'busy';
      if (rejection !== null) return { result: { kind: rejection }, committed: Promise.resolve() };
      quorum.lastIndex++;
      quorum.proposed.push(data);
      metadata.apply(quorum.lastIndex, quorum.term, data);
      return { result: { kind: 'accepted' }, committed: quorum.committed ?? Promise.resolve() };
    },
  } as unknown as QuorumDriver;
  const options: ControllerDriverOptions = {
    nodeId: 1,
    clock,
    scheduler: { setTimer: () => ({ cancel: () => undefined }), defer: (callback) => void setImmediate(callback) },
    random: systemPlatform.random,
    prng: new Prng(1),
    settings: { staticConfig: new Map() },
    metadata,
    localIncarnationId: null,
    quorum: () => node,
    clusterId: 'AAAAAAAAAAAAAAAAAAAAAA',
    mayRaiseLevel,
    onActive: () => undefined,
    onEvent: () => undefined,
    onPartitionFailover: () => undefined,
    onError: (error) => assert.fail(String(error)),
  };
  const driver = new ControllerDriver(options);
  metadata.apply(1, 1, encodeRecordBatch(stored));
  driver.onSoftState({ role: 'leader', term: 1, leaderId: 1 });
  return { driver, quorum, metadata, clock };
}

test('E11: a controller makes no decisions once its Raft node steps down, even before that is on disk', async () => {
  const { driver, quorum } = startController();
  assert.ok(driver.isActive);
  assert.ok(quorum.proposed.length > 0, 'the first records of the cluster');
  // A new leader has truncated the uncommitted entries, so the next index is one that this controller has already used.
  quorum.role = 'follower';
  quorum.term = 2;
  quorum.lastIndex = 1;
  const before = quorum.proposed.length;
  driver.onBrokerStreamBroken(2, false);
  driver.onBrokerStreamBroken(3, true);
  await assert.rejects(driver.handle(allocateProducerIds, 0, { brokerId: 1, brokerEpoch: 1 }), { errorCode: notController });
  assert.equal(quorum.proposed.length, before);
  driver.close();
});

test('E11: a controller re-elected without seeing its step-down restarts from the committed state', () => {
  const { driver, quorum, metadata } = startController();
  const first = driver.active;
  quorum.term = 3;
  metadata.skip(++quorum.lastIndex, 3);
  driver.onApplied();
  driver.onSoftState({ role: 'leader', term: 3, leaderId: 1 });
  assert.notEqual(driver.active, first);
  assert.equal(driver.active?.image.appliedTerm, 3);
  driver.close();
});

test('E11: a proposal that was lost in an earlier term does not fail the requests of a re-elected controller', async () => {
  const { driver, quorum, metadata } = startController();
  const configs = [{ name: 'consumer.session.timeout.ms', value: '50000' }];
  const alter = (validateOnly: boolean) =>
    driver.handle(alterConfigs, 2, { resources: [{ resourceType: 32, resourceName: 'group', configs }], validateOnly });
  quorum.committed = Promise.reject(new Error('leadership was lost'));
  quorum.committed.catch(() => undefined);
  await assert.rejects(alter(false), { errorCode: notController });
  delete quorum.committed;
  quorum.term = 3;
  metadata.skip(++quorum.lastIndex, 3);
  driver.onSoftState({ role: 'leader', term: 3, leaderId: 1 });
  await assert.doesNotReject(alter(true));
  driver.close();
});

test('E11: a controller pauses during a leadership transfer and resumes if the transfer fails', async () => {
  const { driver, quorum } = startController();
  const first = driver.active;
  quorum.transferringTo = 2;
  driver.onBrokerStreamBroken(3, true);
  await assert.rejects(driver.handle(allocateProducerIds, 0, { brokerId: 1, brokerEpoch: 1 }), { errorCode: notController });
  assert.equal(driver.active, first, 'nothing was decided, so nothing was rejected');
  quorum.transferringTo = null;
  const { errorCode } = await driver.handle<{ errorCode: number }>(allocateProducerIds, 0, { brokerId: 1, brokerEpoch: 1 });
  assert.equal(errorCode, staleBrokerEpoch, 'no broker has registered');
  driver.close();
});

test("one user's queued requests delay neither a broker's request nor another user's", async () => {
  const { driver, clock } = startController();
  // Use up this turn's slice, so that every request has to queue.
  await driver.handle(allocateProducerIds, 0, { brokerId: 1, brokerEpoch: 0 });
  clock.advance(9);
  const order: string[] = [];
  const createPartitions = { apiKey: 37, apiVersion: 3, body: { topics: [], timeoutMs: 0, validateOnly: true } };
  const send = (user: string) => driver.handleFor(user, createPartitions).then(() => order.push(user));
  await Promise.all([
    ...Array.from({ length: 50 }, () => send('alice')),
    send('bob'),
    driver.handle(allocateProducerIds, 0, { brokerId: 1, brokerEpoch: 0 }).then(() => order.push('broker')),
  ]);
  assert.deepEqual(new Set(order.slice(0, 4)), new Set(['alice', 'bob', 'broker']));
});

test('F15: below the minimum level, a controller becomes active only once it may raise the level', async () => {
  const levelOf010: MetadataRecord[] = [{ type: 'config', resourceType: 4, resourceName: '', name: 'cluster.id', value: 'old' }];
  for (const mayRaise of [true, false]) {
    let checks = 0;
    const { driver, quorum, metadata } = startController(levelOf010, () => Promise.resolve(++checks > 0 && mayRaise));
    driver.onApplied();
    assert.deepEqual([driver.isActive, quorum.proposed.length], [false, 0]);
    await new Promise(setImmediate);
    assert.deepEqual([driver.isActive, jackdawLevel(metadata.image), checks], [mayRaise, mayRaise ? 7 : 0, 1]);
    driver.close();
  }
});
