/** Tests which writes of kafkajs are forwarded, in which order, and when a stored write is failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type ProduceRequest } from '@jackdaw/protocol';
import { PartitionResult, type TopicResult } from '../../../src/core/append/append-result.ts';
import type { PeerClient } from '../../../src/core/peers/peer-client.ts';
import { KafkajsSends } from '../../../src/core/workarounds/kafkajs-sends.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';

/**
 * `errors` are the responses to the first forwarded writes, and all later ones are stored. Each call takes 100 ms. The metadata
 * names this broker as the leader until `staleMs`.
 */
function setUp({ errors = [] as ErrorCode[], disabled = [] as string[], lastFailureMs = -Infinity, staleMs = 0 } = {}) {
  const forwarded: number[] = [];
  const call = (leader: number, _api: unknown, { request }: { request: ProduceRequest }) => {
    if (leader === 1) errors.unshift(notLeader);
    forwarded.push(request.topicData[0]?.partitionData[0]?.records?.[0] ?? -1);
    const response = { errorCode: errors.shift() ?? ErrorCode.NONE, baseOffset: 42, logAppendTimeMs: -1, logStartOffset: 0 };
    return Promise.resolve({ responses: [{ partitionResponses: [response] }] });
  };
  const sends = new KafkajsSends({
    nodeId: 1,
    clock: { monotonicMs: () => 1_000 + 100 * forwarded.length, wallMs: () => 0 },
    timers: { setTimer: (_delayMs, callback) => ({ cancel: clearImmediate.bind(null, setImmediate(callback)) }) },
    image: () => ({ partition: () => ({ leader: 100 * forwarded.length < staleMs ? 1 : 2 }) }) as unknown as MetadataImage,
    peers: { call } as unknown as PeerClient,
    lostPeers: { lastFailureMs },
    switches: new WorkaroundSwitches(() => disabled),
  });
  const connection = { addCloseListener: () => undefined, halfClose: () => undefined, openRequests: 0 };
  /** Sends a batch that consists of the byte `id`, and resolves to its result. */
  const write = async (id: number, localError: ErrorCode | Promise<ErrorCode>, canForward = true): Promise<PartitionResult> => {
    const request = { topicData: [{ partitionData: [{ index: 0, records: Uint8Array.of(id) }] }] } as unknown as ProduceRequest;
    const result = new PartitionResult(0);
    const appended = Promise.resolve(localError).then((errorCode): TopicResult[] => {
      result.errorCode = errorCode;
      return [{ name: 'orders', topicId: 'id', partitions: [result] }];
    });
    await sends.complete({ connection, request, receivedMs: 1_000, canForward: () => canForward }, appended);
    return result;
  };
  return { write, forwarded };
}

const notLeader = ErrorCode.NOT_LEADER_OR_FOLLOWER;

test("a forwarded write gets the new leader's offset, also if that leader learns of its election late", async () => {
  const { write, forwarded } = setUp({ errors: [notLeader] });
  const { errorCode, baseOffset } = await write(7, notLeader);
  assert.deepEqual({ errorCode, baseOffset, forwarded }, { errorCode: ErrorCode.NONE, baseOffset: 42, forwarded: [7, 7] });
});

test("a connection's writes are forwarded in the order in which they arrived", async () => {
  const { write, forwarded } = setUp();
  const slow = Promise.withResolvers<ErrorCode>();
  const writes = [write(1, slow.promise), write(2, notLeader)];
  await nextTurn();
  slow.resolve(notLeader);
  await Promise.all(writes);
  assert.deepEqual(forwarded, [1, 2]);
});

test('a former leader waits for its metadata to name its successor, but for at most two seconds', async () => {
  assert.equal((await setUp({ staleMs: 500 }).write(1, notLeader)).errorCode, ErrorCode.NONE);
  const { write, forwarded } = setUp({ staleMs: Infinity });
  assert.equal((await write(1, notLeader)).errorCode, notLeader);
  assert.equal(forwarded.length, 20);
});

test("the producer gets the new leader's error, because its retry could skip that leader and succeed", async () => {
  for (const error of [ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.NOT_ENOUGH_REPLICAS])
    assert.equal((await setUp({ errors: [error] }).write(1, notLeader)).errorCode, error);
});

test('a write keeps its error if its topic has checks, or forwarding is disabled', async () => {
  assert.equal((await setUp().write(1, notLeader, false)).errorCode, notLeader);
  assert.equal((await setUp({ disabled: ['kafkajs-forward'] }).write(1, notLeader)).errorCode, notLeader);
  assert.equal((await setUp().write(1, ErrorCode.CORRUPT_MESSAGE)).errorCode, ErrorCode.CORRUPT_MESSAGE);
});

test('a stored write fails if another broker was lost while it was in flight, so that kafkajs repeats the send', async () => {
  const errorAfter = async (options: Parameters<typeof setUp>[0]): Promise<ErrorCode> =>
    (await setUp(options).write(1, ErrorCode.NONE)).errorCode;
  assert.equal(await errorAfter({ lastFailureMs: 1_010 }), ErrorCode.REQUEST_TIMED_OUT);
  assert.equal(await errorAfter({ lastFailureMs: 950 }), ErrorCode.REQUEST_TIMED_OUT);
  assert.equal(await errorAfter({ lastFailureMs: 800 }), ErrorCode.NONE);
  assert.equal(await errorAfter({ lastFailureMs: 1_010, disabled: ['kafkajs-resend'] }), ErrorCode.NONE);
});

test('a stopping broker closes a connection between two requests, or after half a second if it finds no gap', async () => {
  let nowMs = 0;
  const sends = new KafkajsSends({
    nodeId: 1,
    clock: { monotonicMs: () => nowMs, wallMs: () => 0 },
    timers: {
      setTimer: (delayMs, callback) => {
        nowMs += delayMs;
        return { cancel: clearImmediate.bind(null, setImmediate(callback)) };
      },
    },
    image: () => ({ brokers: { size: 3 } }) as unknown as MetadataImage,
    peers: {} as PeerClient,
    lostPeers: { lastFailureMs: -Infinity },
    switches: new WorkaroundSwitches(() => []),
  });
  const closedAtMs: number[] = [];
  for (const busyUntilMs of [0, 100, Infinity]) {
    let onClose = (): void => undefined;
    const connection = {
      addCloseListener: (listener: () => void) => {
        onClose = listener;
      },
      halfClose: () => {
        closedAtMs.push(nowMs);
        onClose();
      },
      get openRequests() {
        return Number(nowMs < busyUntilMs);
      },
    };
    await sends.complete({ connection, request: {} as ProduceRequest, receivedMs: 0, canForward: () => true }, []);
  }
  await sends.drain(() => undefined);
  assert.deepEqual(closedAtMs, [0, 100, 500]);
});
