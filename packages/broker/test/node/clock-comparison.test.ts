/** Tests which time a broker deletes by, given the other nodes' clocks (B19). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { aloneAfterMs, ClockComparison, comparisonIntervalMs } from '../../src/node/clock-comparison.ts';

const yearMs = 365 * 86_400_000;

/** A node whose wall clock is a year ahead. The peers' clocks are given as errors too, or as null if they are down. */
class Node {
  /** The median's error, 'pending' before the first result, or null if the node trusts its own clock. */
  result: number | null | 'pending' | undefined;
  peerErrorsMs: (number | null)[];
  readonly comparison: ClockComparison;
  #nowMs = 0;
  #timer: { readonly dueMs: number; readonly callback: () => void } | null = null;

  constructor(peerErrorsMs: (number | null)[]) {
    this.peerErrorsMs = peerErrorsMs;
    this.comparison = new ClockComparison({
      clock: { monotonicMs: () => this.#nowMs, wallMs: () => this.#nowMs + yearMs },
      timers: {
        setTimer: (delayMs, callback) => {
          this.#timer = { dueMs: this.#nowMs + delayMs, callback };
          return { cancel: () => void (this.#timer = null) };
        },
      },
      retentionClock: {
        expectComparison: () => void (this.result = 'pending'),
        onComparison: (medianOffsetMs) => void (this.result = medianOffsetMs),
      },
      peerIds: () => [...this.peerErrorsMs.keys()],
      wallClockOf: (id) => {
        const errorMs = this.peerErrorsMs[id] ?? null;
        return Promise.resolve(errorMs === null ? null : this.#nowMs + errorMs);
      },
    });
  }

  async resultAfter(durationMs: number): Promise<Node['result']> {
    const endMs = this.#nowMs + durationMs;
    this.comparison.start();
    for (await nextTurn(); this.#timer !== null && this.#timer.dueMs <= endMs; await nextTurn()) {
      const { dueMs, callback } = this.#timer;
      [this.#nowMs, this.#timer] = [dueMs, null];
      callback();
    }
    this.#nowMs = endMs;
    return this.result;
  }
}

test('B19: the median of the responding nodes counts, and of two middle clocks the earlier', async () => {
  assert.equal(await new Node([5, 7]).resultAfter(0), 7);
  assert.equal(await new Node([5, null]).resultAfter(0), 5);
  assert.equal(await new Node([-yearMs, 5, 7, yearMs]).resultAfter(0), 7);
  assert.equal(await new Node([0, yearMs]).resultAfter(0), yearMs);
});

test('a lone broker trusts its own clock as soon as it has registered', async () => {
  const node = new Node([]);
  assert.equal(node.result, 'pending');
  assert.equal(await node.resultAfter(0), null);
});

test('B19: a broker whose peers are down waits for them, but not forever', async () => {
  const node = new Node([null, null]);
  assert.equal(await node.resultAfter(aloneAfterMs - 1), 'pending');
  assert.equal(await node.resultAfter(1), null);
  node.peerErrorsMs = [0, 0];
  assert.equal(await node.resultAfter(comparisonIntervalMs), 0);
});

test('B19: a broker keeps the last median while its peers are down, and drops it once they are removed', async () => {
  const node = new Node([0, 0]);
  await node.resultAfter(0);
  node.peerErrorsMs = [null, null];
  assert.equal(await node.resultAfter(10 * aloneAfterMs), 0);
  node.peerErrorsMs = [];
  assert.equal(await node.resultAfter(comparisonIntervalMs), null);
});
