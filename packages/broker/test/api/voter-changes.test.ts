/** Tests retried voter changes whose first response was lost in a leader change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Voter, Voters } from '@jackdaw/raft';
import { changeVoter } from '../../src/api/shared/voter-changes.ts';

const voter: Voter = { directoryId: 'd', isVacant: false, data: new Uint8Array(0) };
const clock = new ManualClock();
const timers = {
  setTimer: (ms: number, call: () => void) => {
    clock.advance(ms);
    setImmediate(call);
    return { cancel: () => undefined };
  },
};
const responseOf = (errorCode: number) => ({ errorCode, errorMessage: 'as the leader says it', throttleTimeMs: 0 });
const votersOf = (...ids: number[]): Voters => new Map(ids.map((id) => [id, voter]));

/** Requests a change while the voters are `before`. When the response arrives, they are `after`. */
function requestChange({
  before,
  after,
  votes,
  errorCode,
}: {
  before: Voters;
  after: Voters;
  votes: boolean;
  errorCode: number;
}) {
  const quorum = { voters: before };
  const respond = async () => {
    quorum.voters = after;
    return responseOf(errorCode);
  };
  return changeVoter({ quorum, clock, timers }, { id: 1, votes }, respond);
}

test('VOTER_NOT_FOUND counts as success if the voter was removed in the meantime', async () => {
  const { errorCode, errorMessage } = await requestChange({
    before: votersOf(1, 2, 3),
    after: votersOf(2, 3),
    votes: false,
    errorCode: ErrorCode.VOTER_NOT_FOUND,
  });
  assert.deepEqual([errorCode, errorMessage], [ErrorCode.NONE, null]);
});

test('DUPLICATE_VOTER counts as success if the voter was added in the meantime', async () => {
  const { errorCode } = await requestChange({
    before: votersOf(2, 3),
    after: votersOf(1, 2, 3),
    votes: true,
    errorCode: ErrorCode.DUPLICATE_VOTER,
  });
  assert.equal(errorCode, ErrorCode.NONE);
});

test('the error is kept if the voter set did not change', async () => {
  const unknown = { before: votersOf(2, 3), after: votersOf(2, 3), votes: false, errorCode: ErrorCode.VOTER_NOT_FOUND };
  assert.equal((await requestChange(unknown)).errorCode, ErrorCode.VOTER_NOT_FOUND);
  // The request named a different directory than the voter has.
  const all = votersOf(1, 2, 3);
  const elsewhere = { before: all, after: all, votes: false, errorCode: ErrorCode.VOTER_NOT_FOUND };
  assert.equal((await requestChange(elsewhere)).errorMessage, 'as the leader says it');
  const again = { before: all, after: all, votes: true, errorCode: ErrorCode.DUPLICATE_VOTER };
  assert.equal((await requestChange(again)).errorCode, ErrorCode.DUPLICATE_VOTER);
});

test('any other error is passed on', async () => {
  const busy = { before: votersOf(1, 2), after: votersOf(2), votes: false, errorCode: ErrorCode.REQUEST_TIMED_OUT };
  assert.equal((await requestChange(busy)).errorCode, ErrorCode.REQUEST_TIMED_OUT);
});
