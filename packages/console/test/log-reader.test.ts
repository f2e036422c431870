/**
 * Tests how LogReader limits concurrent steps, schedules users fairly and skips cancelled requests.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '@jackdaw/client';
import type { LargeBatches } from '@jackdaw/http';
import type { ScanRequest } from '../src/messages/scan-request.ts';
import { LogReader, type Step } from '../src/messages/log-reader.ts';

/** A stub cluster whose only partition always returns a batch. */
const cluster = {
  retrying: <T>(attempt: () => Promise<T>) => attempt(),
  leaderOf: () => Promise.resolve(1),
  cachedTopic: () => undefined,
  callLeader: () => {
    const part = { partitionIndex: 0, errorCode: 0, records: Buffer.of(1), abortedTransactions: null, highWatermark: 9 };
    return Promise.resolve({ errorCode: 0, responses: [{ partitions: [part] }] });
  },
} as unknown as Cluster;
const largeBatches = {} as LargeBatches;

function step(contains: string, signal: AbortSignal, owner = 'anna'): Step {
  const wanted = [{ partition: 0, from: 0, to: 9, offset: 0 }];
  const terms = { contains };
  return {
    topic: 't',
    wanted,
    terms,
    isBackward: false,
    form: 'message',
    limit: 1,
    maxText: 1,
    isCommittedOnly: false,
    signal,
    owner,
  };
}

test('at most four steps run concurrently, the rest run in order, and cancelled steps are skipped', async () => {
  const begun: string[] = [];
  const ends: (() => void)[] = [];
  const scan = async ({ terms }: ScanRequest): Promise<[]> => {
    begun.push(terms.contains);
    await new Promise<void>((resolve) => void ends.push(resolve));
    return [];
  };
  const logs = new LogReader({ scan, largeBatches });
  const gone = new AbortController();
  const here = new AbortController().signal;
  const steps = ['1', '2', '3', '4', 'gone', '5', '6'].map((name) =>
    logs.take(cluster, step(name, name === 'gone' ? gone.signal : here)),
  );
  const settled = Promise.allSettled(steps);
  await new Promise(setImmediate);
  assert.deepEqual(begun, ['1', '2', '3', '4']);
  gone.abort();
  for (let i = 0; i < steps.length - 1; i++) {
    ends[i]?.();
    await new Promise(setImmediate);
  }
  const outcomes = await settled;
  assert.deepEqual(begun, ['1', '2', '3', '4', '5', '6']);
  assert.deepEqual(
    outcomes.map(({ status }) => status === 'fulfilled'),
    [true, true, true, true, false, true, true],
  );
});

test('the first step of a user starts at once, however many steps another user has queued', async () => {
  const begun: string[] = [];
  const scan = async (_request: ScanRequest, owner: string): Promise<[]> => {
    begun.push(owner);
    await new Promise(setImmediate);
    return [];
  };
  const logs = new LogReader({ scan, largeBatches });
  const { signal } = new AbortController();
  const owners = [...Array.from({ length: 20 }, () => 'anna'), 'ben'];
  await Promise.all(owners.map((owner) => logs.take(cluster, step('', signal, owner))));
  assert.equal(begun.indexOf('ben'), 4);
});
