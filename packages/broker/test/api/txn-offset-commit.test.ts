/** Tests that TxnOffsetCommit writes offsets only after the transaction coordinator has verified the partition (KIP-890). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, errorName, zeroUuid, type TxnOffsetCommitResponseDraft } from '@jackdaw/protocol';
import { txnOffsetCommitHandler } from '../../src/api/28-txn-offset-commit.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { PeerError } from '../../src/core/peers/peer-client.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

/** The result of one verification. `marker` is a success during which a marker was written to the offsets partition. */
type VerificationResult = ErrorCode | PeerError | 'marker';

const image = imageOfTopics([{ name: '__transaction_state', topicId: 'AAAAAAAAAAAAAAAAAAAABA', partitions: 1, replicas: [1] }]);
const partition = { partitionIndex: 0, committedOffset: 5, committedLeaderEpoch: -1, committedMetadata: '' };
const request = {
  transactionalId: 't',
  groupId: 'g',
  producerId: 7,
  producerEpoch: 0,
  generationIdOrMemberEpoch: -1,
  memberId: '',
  groupInstanceId: null,
  topics: [{ name: 'orders', topicId: zeroUuid, partitions: [partition] }],
};

/** Commits an offset and returns the error name. Checks that the offset is written exactly if the commit succeeds. */
async function commit(version: number, ...results: VerificationResult[]): Promise<string> {
  let verification = { isOver: false };
  let isWritten = false;
  const shard = {
    transactionalCommit: (_request: unknown, _context: unknown, reply: (response: object) => void) => {
      isWritten = true;
      reply({ topics: [{ partitions: [{ partitionIndex: 0, errorCode: ErrorCode.NONE }] }] });
    },
  };
  const verify = async (): Promise<object> => {
    const result = results.shift() ?? assert.fail('unexpected verification');
    if (result instanceof PeerError) throw result;
    verification.isOver = result === 'marker';
    const resultsByPartition = [{ partitionIndex: 0, partitionErrorCode: result === 'marker' ? ErrorCode.NONE : result }];
    return {
      errorCode: ErrorCode.NONE,
      resultsByTransaction: [{ topicResults: [{ name: '__consumer_offsets', resultsByPartition }] }],
    };
  };
  const broker = {
    image: () => image,
    config: { view: { boolean: () => true, number: () => 1_000 } },
    transactions: { partitionOf: () => 0 },
    producerAdmission: { admitsOffsetCommit: () => true },
    peers: { call: verify },
    groups: {
      now: () => ({}),
      partitionOf: () => 0,
      growthOf: () => 0,
      tryGrow: () => null,
      shardOf: () => shard,
      producersOf: () => ({ hasOpenTransaction: () => false, beginVerification: () => (verification = { isOver: false }) }),
    },
  } as unknown as BrokerServices;
  const response = (await txnOffsetCommitHandler.handle(broker, request, contextOf(version))) as TxnOffsetCommitResponseDraft;
  const errorCode = response.topics[0]?.partitions[0]?.errorCode ?? assert.fail();
  assert.deepEqual([isWritten, results], [errorCode === ErrorCode.NONE, []]);
  return errorName(errorCode);
}

test('a busy or unreachable transaction coordinator gives an error that the client’s version retries', async () => {
  const lost = new PeerError(ErrorCode.REQUEST_TIMED_OUT, 'no response');
  for (const result of [lost, ErrorCode.CONCURRENT_TRANSACTIONS, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]) {
    assert.equal(await commit(1, result), 'COORDINATOR_NOT_AVAILABLE');
    assert.equal(await commit(2, result), 'COORDINATOR_LOAD_IN_PROGRESS');
  }
});

test('C3: a fenced producer gets INVALID_PRODUCER_EPOCH', async () => {
  assert.equal(await commit(5, ErrorCode.PRODUCER_FENCED), 'INVALID_PRODUCER_EPOCH');
});

test('TRANSACTION_ABORTABLE becomes INVALID_TXN_STATE before version 4', async () => {
  assert.equal(await commit(3, ErrorCode.TRANSACTION_ABORTABLE), 'INVALID_TXN_STATE');
  assert.equal(await commit(4, ErrorCode.TRANSACTION_ABORTABLE), 'TRANSACTION_ABORTABLE');
});

test('C7: a marker during verification fails the commit before version 5, and later versions verify again', async () => {
  assert.equal(await commit(4, 'marker'), 'INVALID_TXN_STATE');
  assert.equal(await commit(5, 'marker', ErrorCode.NONE), 'NONE');
  assert.equal(await commit(5, 'marker', ErrorCode.PRODUCER_FENCED), 'INVALID_PRODUCER_EPOCH');
});
