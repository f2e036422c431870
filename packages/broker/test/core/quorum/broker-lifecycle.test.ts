/** Tests the broker lifecycle: shutdown without a controller, duplicate node ids and process pauses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Timer, type Timers } from '@jackdaw/base';
import { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { LagMonitor } from '@jackdaw/replication';
import { BrokerLifecycle, type BrokerLifecycleOptions } from '../../../src/core/quorum/broker-lifecycle.ts';
import { controllerApis } from '../../../src/core/quorum/controller-apis.ts';
import { WriteAdmission } from '../../../src/core/append/write-admission.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { SicknessWatch } from '../../../src/node/sickness-watch.ts';
import type { BrokerConfig } from '../../../src/runtime/config/broker-config.ts';

test('F12: a shutdown without a quorum ends immediately, and its pending calls are not logged as failures', async () => {
  const asked: ((error: Error) => void)[] = [];
  const failures: string[] = [];
  const controller = {
    call: (api: unknown) =>
      api === controllerApis.brokerRegistration
        ? Promise.resolve({ errorCode: ErrorCode.NONE, brokerEpoch: 3 })
        : new Promise((_, reject) => asked.push(reject)),
  };
  const lifecycle = new BrokerLifecycle({
    nodeId: 1,
    clock: new ManualClock(),
    timers: {
      setTimer(delayMs, callback) {
        const immediate = delayMs === 0 ? setImmediate(callback) : null;
        return { cancel: () => immediate !== null && clearImmediate(immediate) };
      },
    },
    controller: controller as never,
    metadata: { image: new MetadataImage() } as never,
    registration: () => ({}) as never,
    load: () => ({}),
    directories: () => ({ offline: [], cordoned: [] }),
    recovery: { flags: () => 0, hasJustRestarted: () => false },
    sickness: { report: {}, isMetadataStale: false, isCutOff: false, wasSilentSince: () => false },
    unreachedBrokers: () => [],
    uncommittedTails: () => [],
    busyPartitions: () => [],
    logPosition: () => null,
    heartbeatIntervalMs: 2_000,
    sessionTimeoutMs: 9_000,
    onRegistered: () => undefined,
    onUnfenced: () => undefined,
    onFenced: () => undefined,
    onRegistrationLost: () => undefined,
    onDuplicate: () => undefined,
    onFailure: (what) => failures.push(what),
    onRejected: (error) => assert.fail(error),
  });
  const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  lifecycle.start();
  while (asked.length === 0) await nextTurn();
  lifecycle.onQuorumGone();
  assert.equal(lifecycle.phase, 'registered', 'a broker that is not being stopped stays');
  const stopped = lifecycle.shutDown(10_000);
  lifecycle.onQuorumGone();
  assert.equal(await stopped, 'noQuorum');
  for (const reject of asked) reject(new Error('no controller is known'));
  await nextTurn();
  assert.deepEqual(failures, []);
});

/** A broker lifecycle with scripted controller responses and a manual clock. */
class LifecycleFixture {
  readonly clock = new ManualClock();
  readonly events: string[] = [];
  readonly image = { appliedIndex: 9, clusterId: 'cluster', features: new Map([['jackdaw.version', 7]]) };
  registration: { errorCode: number; brokerEpoch: number } = { errorCode: ErrorCode.NONE, brokerEpoch: 3 };
  /** The heartbeat response, or null if no controller responds. */
  heartbeat: { errorCode: number; isFenced: boolean } | null = { errorCode: ErrorCode.NONE, isFenced: false };
  #timers: { dueMs: number; callback: () => void }[] = [];
  readonly #scheduler: Timers = {
    setTimer: (delayMs, callback): Timer => {
      const timer = { dueMs: this.clock.monotonicMs() + delayMs, callback };
      this.#timers.push(timer);
      return { cancel: () => void (this.#timers = this.#timers.filter((one) => one !== timer)) };
    },
  };
  /** Notices pauses once it has been started. */
  readonly sickness: SicknessWatch = new SicknessWatch({
    environment: { config: defaultConfig(), platform: { clock: this.clock, scheduler: this.#scheduler } },
    core: {
      metadata: { image: { features: new Map([['jackdaw.version', 5]]), brokers: new Map() }, subscribe: () => undefined },
      quorum: { status: { lastIndex: 9, commitIndex: 9, appliedIndex: 9, leaderId: 2 }, writingMs: 0 },
    },
    logManager: { directories: [] },
    lagMonitor: new LagMonitor(),
    lifecycle: () => this.lifecycle,
    onWindow: () => undefined,
  } as never);
  readonly lifecycle: BrokerLifecycle = new BrokerLifecycle({
    nodeId: 4,
    clock: this.clock,
    timers: this.#scheduler,
    controller: {
      call: (api: unknown) => {
        if (api === controllerApis.brokerRegistration) return Promise.resolve({ ...this.registration, droppedSettings: [] });
        if (this.heartbeat === null) return Promise.reject(new Error('no controller'));
        return Promise.resolve({ ...this.heartbeat, isSidelined: false, wantsLogPositions: [] });
      },
    } as never,
    metadata: { image: this.image } as never,
    registration: () => ({}) as never,
    load: () => ({}),
    directories: () => ({ offline: [], cordoned: [] }),
    recovery: { flags: () => 0, hasJustRestarted: () => false },
    sickness: this.sickness,
    unreachedBrokers: () => [],
    uncommittedTails: () => [],
    busyPartitions: () => [],
    logPosition: () => null,
    heartbeatIntervalMs: 2_000,
    sessionTimeoutMs: 9_000,
    ...this.#callbacks(),
  });

  #callbacks(): Pick<BrokerLifecycleOptions, `on${string}` & keyof BrokerLifecycleOptions> {
    const note = (event: string) => () => void this.events.push(event);
    return {
      onRegistered: note('registered'),
      onUnfenced: note('unfenced'),
      onFenced: note('fenced'),
      onRegistrationLost: note('forgotten'),
      onDuplicate: note('duplicate'),
      onFailure: () => undefined,
      onRejected: ({ name }) => void this.events.push(name),
    };
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left >= 0; left -= 50) {
      await this.turn();
      this.clock.advance(50);
    }
  }

  /** Fires all timers that are due, however late. */
  async turn(): Promise<void> {
    for (const timer of this.#timers.filter(({ dueMs }) => dueMs <= this.clock.monotonicMs())) {
      this.#timers = this.#timers.filter((one) => one !== timer);
      timer.callback();
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const duplicate = { errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION, brokerEpoch: -1 };
const stale = { errorCode: ErrorCode.STALE_BROKER_EPOCH, isFenced: true };
const well = { errorCode: ErrorCode.NONE, isFenced: false };

test('E13: a replaced broker rejects writes, keeps retrying registration, and rejoins', async () => {
  const fixture = new LifecycleFixture();
  fixture.lifecycle.start();
  await fixture.pass(500);
  assert.deepEqual([fixture.events.splice(0), fixture.lifecycle.writeRejectionReason], [['registered', 'unfenced'], null]);
  fixture.heartbeat = stale;
  fixture.registration = duplicate;
  await fixture.pass(60_000);
  assert.equal(fixture.lifecycle.writeRejectionReason, 'the controller has fenced or unregistered this broker');
  assert.deepEqual([...new Set(fixture.events)], ['forgotten', 'duplicate']);
  assert.ok(fixture.events.length < 100, 'it does not ask continuously');
  fixture.heartbeat = well;
  fixture.registration = { errorCode: ErrorCode.NONE, brokerEpoch: 7 };
  await fixture.pass(1_500);
  assert.deepEqual([fixture.events.slice(-2), fixture.lifecycle.writeRejectionReason], [['registered', 'unfenced'], null]);
  fixture.lifecycle.stop();
});

test('E13: a new process exits if another one holds its id for two session timeouts', async () => {
  const fixture = new LifecycleFixture();
  fixture.registration = duplicate;
  fixture.lifecycle.start();
  await fixture.pass(17_000);
  assert.ok(!fixture.events.includes('NodeIdTakenError'));
  await fixture.pass(3_000);
  assert.equal(fixture.events.at(-1), 'NodeIdTakenError');
});

test('A26: after a process pause, writes are rejected until a heartbeat succeeds or a session passes', async () => {
  const fixture = new LifecycleFixture();
  fixture.lifecycle.start();
  await fixture.pass(500);
  fixture.clock.advance(5_000);
  assert.match(fixture.lifecycle.writeRejectionReason ?? '', /was paused/, 'at once, whatever comes first then');
  fixture.heartbeat = null;
  await fixture.pass(1_000);
  assert.match(fixture.lifecycle.writeRejectionReason ?? '', /was paused/);
  fixture.heartbeat = well;
  await fixture.pass(200);
  assert.equal(fixture.lifecycle.writeRejectionReason, null);
  fixture.clock.advance(5_000);
  fixture.heartbeat = null;
  await fixture.pass(9_100);
  assert.equal(fixture.lifecycle.writeRejectionReason, null, 'who can be served is served');
  fixture.lifecycle.stop();
});

test('A26: an unavailable controller does not make a broker reject writes', async () => {
  const fixture = new LifecycleFixture();
  fixture.lifecycle.start();
  await fixture.pass(500);
  fixture.heartbeat = null;
  for (let second = 0; second < 20; second++) {
    await fixture.pass(1_000);
    assert.equal(fixture.lifecycle.writeRejectionReason, null);
  }
  fixture.lifecycle.stop();
});

test('after a pause of a second, a replicated leader rejects acks=1 until a heartbeat succeeds or 3 s pass', async () => {
  const fixture = new LifecycleFixture();
  const contact = { isLost: false, onWrite: () => undefined };
  const writes = new WriteAdmission({ clock: fixture.clock, lifecycle: fixture.lifecycle, contact } as never);
  const isRejected = (...isr: number[]): boolean => {
    const replica = { leader: { maximalIsr: new Set(isr), checkAppend: () => 0 } };
    return writes.decide({ replica, acks: 1, origin: { kind: 'client', connection: {} } } as never, false).kind === 'reject';
  };
  fixture.lifecycle.start();
  fixture.sickness.start();
  await fixture.pass(500);
  fixture.clock.advance(700);
  assert.equal(isRejected(4, 5), false, 'a shorter pause cannot move the leadership');
  await fixture.pass(500);
  fixture.clock.advance(1_300);
  assert.deepEqual([isRejected(4, 5), isRejected(4)], [true, false]);
  await fixture.pass(500);
  assert.equal(isRejected(4, 5), false, 'the controller has responded');
  fixture.heartbeat = null;
  fixture.clock.advance(1_300);
  await fixture.pass(2_800);
  assert.equal(isRejected(4, 5), true);
  await fixture.pass(300);
  assert.equal(isRejected(4, 5), false, 'an unavailable controller does not stop writes');
  fixture.lifecycle.stop();
});

function defaultConfig(): BrokerConfig {
  const loaded = loadConfig({ env: {}, sets: [] });
  return loaded.ok ? loaded.config : assert.fail(loaded.errors.join('\n'));
}

test('F15: a broker registers only once its metadata shows the minimum level', async () => {
  const fixture = new LifecycleFixture();
  fixture.image.features.clear();
  fixture.lifecycle.start();
  await fixture.pass(500);
  assert.equal(fixture.events.length, 0);
  fixture.image.features.set('jackdaw.version', 7);
  await fixture.pass(500);
  assert.deepEqual(fixture.events, ['registered', 'unfenced']);
});
