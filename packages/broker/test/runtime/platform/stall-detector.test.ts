/** Tests that long event-loop turns are detected, attributed to the work that ran, and broken down by cause. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StallDetector, unnamedWork, type Stall } from '../../../src/runtime/platform/stall-detector.ts';

/** A fake event loop with manual clocks. The detector samples it every 20 ms, or as soon as possible after that. */
class FakeLoop {
  nowMs = 1_000;
  idleMs = 0;
  cpuMs = 0;
  queuedMs = 0;
  readonly stalls: Stall[] = [];
  readonly lags: number[] = [];
  readonly detector = new StallDetector(() => this.nowMs, { nowMs: 1_000, idleMs: 0, cpuMs: 0, queuedMs: 0 });

  compute(ms: number): void {
    this.nowMs += ms;
    this.cpuMs += ms;
  }

  /** Simulates waiting for events in the kernel. */
  idle(ms: number): void {
    this.nowMs += ms;
    this.idleMs += ms;
  }

  /** Simulates being runnable while other processes have the CPU. */
  queue(ms: number): void {
    this.nowMs += ms;
    this.queuedMs += ms;
  }

  sleepOnDisk(ms: number): void {
    this.nowMs += ms;
    this.detector.onDisk(ms);
  }

  run(work: string, ms: number): void {
    const outer = this.detector.begin(work);
    this.compute(ms);
    this.detector.end(outer);
  }

  look(): void {
    const { nowMs, idleMs, cpuMs, queuedMs } = this;
    const { lagMs, stall } = this.detector.sample({ nowMs, idleMs, cpuMs, queuedMs }, 20);
    this.lags.push(lagMs);
    if (stall !== null) this.stalls.push(stall);
  }

  /** Takes another sample, which reports the previous sample's stall, and returns all stalls. */
  settled(): Stall[] {
    this.idle(20);
    this.look();
    return this.stalls;
  }
}

const nothing = { computingMs: 0, garbageMs: 0, diskMs: 0, waitingMs: 0 };

test('a stall is attributed to the work that ran longest in it', () => {
  const loop = new FakeLoop();
  loop.run('Produce', 1);
  loop.run('Metadata', 30);
  loop.run('Fetch', 2);
  loop.look();
  const [stall, ...more] = loop.settled();
  assert.deepEqual(more, []);
  assert.equal(stall?.work, 'Metadata');
  assert.ok(stall.heldMs >= 30 && stall.heldMs <= 33, `${stall.heldMs} ms`);
  assert.deepEqual(loop.lags, [30, 0]);
});

test('a stall is measured in full wherever it starts between two samples', () => {
  for (const idleMs of [0, 10, 20]) {
    const loop = new FakeLoop();
    loop.idle(idleMs);
    loop.run('Metadata', 25);
    loop.look();
    assert.deepEqual(loop.settled(), [{ work: 'Metadata', heldMs: 25, ...nothing, computingMs: 25 }], `after ${idleMs} ms`);
  }
});

test('many short turns are no stall, however busy the loop is', () => {
  const loop = new FakeLoop();
  for (let looks = 0; looks < 10; looks++) {
    for (let i = 0; i < 21; i++) loop.run('Produce', 1);
    loop.look();
  }
  assert.deepEqual(loop.settled(), []);
});

test('unnamed work is counted, and asynchronous work can be named afterward', () => {
  const loop = new FakeLoop();
  loop.compute(40);
  loop.look();
  loop.idle(3);
  loop.compute(50);
  loop.detector.settle('DescribeConfigs');
  loop.look();
  loop.detector.resume('compaction');
  loop.compute(60);
  loop.look();
  loop.run('metadata replay', 1);
  loop.compute(70);
  loop.look();
  assert.deepEqual(
    loop.settled().map(({ work }) => work),
    [unnamedWork, 'DescribeConfigs', 'compaction', 'after metadata replay'],
  );
});

test('the source of a timer is not part of its name, and the outermost named work in it wins', () => {
  const loop = new FakeLoop();
  const unnamed = loop.detector.begin(() => loop.idle(1));
  loop.compute(30);
  loop.detector.end(unnamed);
  loop.look();
  const outer = loop.detector.begin(() => undefined);
  loop.run('retention', 20);
  loop.run('something else', 20);
  loop.detector.end(outer);
  loop.look();
  assert.deepEqual(
    loop.settled().map(({ work, source }) => [work, source]),
    [
      ['timer', '() => loop.idle(1)'],
      ['retention', undefined],
    ],
  );
});

test('garbage collection, disk waits and CPU waits are separated from computing', () => {
  const loop = new FakeLoop();
  const outer = loop.detector.begin('CreateTopics');
  const collectedMs = loop.nowMs;
  loop.compute(100);
  loop.sleepOnDisk(40);
  loop.queue(60);
  loop.detector.end(outer);
  loop.look();
  // The GC event arrives late, and its duration includes a proportional share of the waiting.
  loop.detector.onGarbageCollection(collectedMs, 30);
  const expected = { work: 'CreateTopics', heldMs: 200, computingMs: 85, garbageMs: 15, diskMs: 40, waitingMs: 60 };
  assert.deepEqual(loop.settled(), [expected]);
});

test('a late wake-up by the operating system is reported as an unnamed stall', () => {
  const loop = new FakeLoop();
  loop.idle(320);
  loop.look();
  assert.deepEqual(loop.settled(), [{ work: unnamedWork, heldMs: 300, ...nothing, waitingMs: 300 }]);
  assert.deepEqual(loop.lags, [300, 0]);
});
