/** Tests the error that a client gets when one part of a large admin request fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { forwardInParts } from '../../src/api/shared/forward-in-parts.ts';
import { ControllerError } from '../../src/core/quorum/controller-driver.ts';
import { contextOf } from './test-context.ts';

function forwardFailing(failingPart: string): Promise<unknown> {
  const failure = new ControllerError(ErrorCode.REQUEST_TIMED_OUT, 'no response');
  const broker = {
    image: () => null,
    clock: { monotonicMs: () => 0 },
    config: { view: { number: () => 1_000 } },
    controller: { call: (_api: unknown, part: string) => (part === failingPart ? Promise.reject(failure) : Promise.resolve()) },
  };
  const forwarding = { api: {}, splitter: { divide: () => ['a', 'b', 'c'] }, request: 'abc', deadlineMs: 1_000 };
  return forwardInParts(broker as never, contextOf(0), forwarding as never);
}

test('the error of a later part keeps its code, and says that the earlier parts were handled', async () => {
  const errorCode = ErrorCode.REQUEST_TIMED_OUT;
  await assert.rejects(forwardFailing('a'), { errorCode, message: 'no response' });
  const message = 'part 3 of the request failed after the earlier parts were handled: no response';
  await assert.rejects(forwardFailing('c'), { errorCode, message });
});
