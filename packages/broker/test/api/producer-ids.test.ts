/** Tests allocating producer ids from the controller's blocks. Allocation failures are retriable. */
import { ErrorCode } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProducerIds } from '../../src/api/shared/producer-ids.ts';
import type { ControllerClient } from '../../src/core/quorum/controller-client.ts';
import { ControllerError } from '../../src/core/quorum/controller-driver.ts';

type Response = { errorCode: number; producerIdStart: number; producerIdLen: number };

function producerIds(...responses: readonly (() => Promise<Response>)[]): { ids: ProducerIds; asked: () => number } {
  let asked = 0;
  const controller = { call: () => responses[asked++]?.() } as unknown as ControllerClient;
  return { ids: new ProducerIds({ controller, nodeId: 1, brokerEpoch: () => 7 }), asked: () => asked };
}

const block = (producerIdStart: number) => (): Promise<Response> =>
  Promise.resolve({ errorCode: ErrorCode.NONE, producerIdStart, producerIdLen: 2 });
const isLoading = (error: unknown): boolean =>
  error instanceof ControllerError && error.errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;

test('C4: producer ids are unique, and concurrent callers share one block request', async () => {
  const { ids, asked } = producerIds(block(1_000), block(5_000));
  assert.deepEqual(await Promise.all([ids.next(), ids.next()]), [1_000, 1_001]);
  assert.equal(asked(), 1);
  assert.deepEqual(await Promise.all([ids.next(), ids.next()]), [5_000, 5_001]);
});

test('C4: a controller failure returns COORDINATOR_LOAD_IN_PROGRESS, and the next request retries', async () => {
  const timeout = (): Promise<Response> => Promise.reject(new ControllerError(ErrorCode.REQUEST_TIMED_OUT, 'it did not answer'));
  const rejection = (): Promise<Response> =>
    Promise.resolve({ errorCode: ErrorCode.STALE_BROKER_EPOCH, producerIdStart: 0, producerIdLen: 0 });
  const bug = (): Promise<Response> => Promise.reject(new TypeError('a bug'));
  const { ids } = producerIds(timeout, rejection, bug, block(9));
  await assert.rejects(ids.next(), isLoading);
  await assert.rejects(ids.next(), isLoading);
  await assert.rejects(ids.next(), TypeError);
  assert.equal(await ids.next(), 9);
});
