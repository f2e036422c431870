/** Tests which outcomes of requests a broker reports as symptoms, and when. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ApiKey, ErrorCode, errorName } from '@jackdaw/protocol';
import { describeHealthHandler } from '../../../src/api/describe-health.ts';
import type { CompletedRequest } from '../../../src/api/dispatch/dispatcher.ts';
import type { RequestContext } from '../../../src/api/dispatch/request-context.ts';
import { RequestOutcomes } from '../../../src/node/health/request-outcomes.ts';

interface Outcome {
  readonly apiKey?: number;
  readonly request?: object;
  readonly response?: object;
  readonly ms?: number;
  readonly throttleMs?: number;
  readonly client?: number;
}

/** Broker 1. Partition `n` of topic `t` is led by broker `n + 1`, and broker 3 advertises the address of broker 1. */
class Fixture {
  readonly clock = new ManualClock();
  readonly waiting: RequestContext[] = [];
  readonly logged: string[] = [];
  readonly outcomes: RequestOutcomes;
  readonly #connections = Array.from({ length: 10 }, () => ({ listenerName: 'OUT' }));

  constructor() {
    const topic = { name: 't', partitions: new Map([1, 2, 3].map((leader) => [leader - 1, { leader }])) };
    const brokers = new Map([1, 2, 3].map((id) => [id, { endPoints: [{ name: 'OUT', host: 'h', port: id === 3 ? 1 : id }] }]));
    const image = {
      topicsById: new Map(),
      topicByName: (name: string) => (name === 't' || name === '__consumer_offsets' ? topic : null),
      brokers,
    };
    const log = (_fields: object, message: string): void => void this.logged.push(message);
    this.outcomes = new RequestOutcomes({
      nodeId: 1,
      clock: this.clock,
      log: { warn: log, info: log },
      image: () => image as unknown as MetadataImage,
      limits: { usage: () => [{ name: 'producerState', key: 'jackdaw.producer.state.max.bytes', used: 99, limit: 100 }] },
      slowMs: () => 150,
      waiting: () => this.waiting,
    });
  }

  contextOf(apiKey: number, client = 0): RequestContext {
    const context = { header: { apiKey }, connection: this.#connections[client], receivedMs: this.clock.monotonicMs() };
    return context as unknown as RequestContext;
  }

  /** Repeats the outcomes once per second, and returns the symptoms. */
  run(seconds: number, outcomes: readonly Outcome[], loopDelayMs = 0): string[] {
    for (let second = 0; second < seconds; second++) {
      for (const { apiKey = ApiKey.Produce, request = {}, response = {}, ms = 5, throttleMs = 0, client } of outcomes) {
        const context = this.contextOf(apiKey, client);
        this.outcomes.onResponse({
          apiKey,
          request,
          response,
          localMs: 0,
          remoteMs: ms,
          throttleMs,
          context,
        } as CompletedRequest);
      }
      this.clock.advance(1_000);
      this.outcomes.closeWindow(loopDelayMs);
    }
    return this.outcomes.symptoms.map(({ operation, errorCode, isBrokerFault, topics, cause }) =>
      [operation, errorCode === 0 ? 'slow' : errorName(errorCode), isBrokerFault && 'fault', ...topics, cause]
        .filter(Boolean)
        .join(' '),
    );
  }
}

const good: Outcome = {};
const slow: Outcome = { ms: 200 };
const write = (errorCode: ErrorCode, index = 0, ms = 5): Outcome => ({
  response: { responses: [{ name: 't', partitionResponses: [{ index, errorCode }] }] },
  ms,
});
const read = (errorCode: ErrorCode, ms = 5): Outcome => ({
  apiKey: ApiKey.Fetch,
  request: { maxWaitMs: 500 },
  response: { errorCode: 0, responses: [{ topic: 't', partitions: [{ partitionIndex: 0, errorCode }] }] },
  ms,
});
const lookup = (keyType: number): Outcome => ({
  apiKey: ApiKey.FindCoordinator,
  request: { keyType },
  response: { coordinators: [{ errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, errorMessage: 'COORDINATOR_NOT_AVAILABLE' }] },
});
/** Group `a` belongs to broker 2. Group `c` belongs to broker 1, as does the request's unused, empty id. */
const offsetFetch = (groupId: string): Outcome => ({
  apiKey: ApiKey.OffsetFetch,
  request: { groupId: '' },
  response: { groups: [{ groupId, errorCode: ErrorCode.NOT_COORDINATOR }] },
});
const fastClients = (count: number): Outcome[] => Array.from({ length: 50 * count }, (_, i) => ({ client: 1 + (i % count) }));

test('only what fails or is slow on the side of the broker is a symptom', () => {
  const cases: [string, Outcome[], string[]][] = [
    ['an invalid batch', [write(ErrorCode.CORRUPT_MESSAGE), write(ErrorCode.MESSAGE_TOO_LARGE)], []],
    ['a missing ACL', [write(ErrorCode.TOPIC_AUTHORIZATION_FAILED), read(ErrorCode.OFFSET_OUT_OF_RANGE)], []],
    ['old metadata', [write(ErrorCode.NOT_LEADER_OR_FOLLOWER, 1)], []],
    ['a tiny timeout', [write(ErrorCode.REQUEST_TIMED_OUT)], []],
    ['a quota', [{ ms: 900, throttleMs: 800 }], []],
    ['a long poll', [read(ErrorCode.NONE, 510)], []],
    ['a rebalance', [{ apiKey: ApiKey.JoinGroup, response: { errorCode: ErrorCode.REBALANCE_IN_PROGRESS }, ms: 60_000 }], []],
    ['a slow tail', [slow, good, good], []],
    ['one slow client of nine', [slow, ...fastClients(8)], []],
    ['one slow client of three, which sends the fewest requests', [slow, ...fastClients(2)], ['write slow']],
    ['late reads', [read(ErrorCode.NONE, 700)], ['read slow']],
    ['late commits', [{ apiKey: ApiKey.OffsetCommit, ms: 200 }], ['commit slow']],
    ['a full disk', [write(ErrorCode.KAFKA_STORAGE_ERROR), ...fastClients(8)], ['write KAFKA_STORAGE_ERROR fault t']],
    ['a leader that rejects', [write(ErrorCode.NOT_LEADER_OR_FOLLOWER, 0)], ['write NOT_LEADER_OR_FOLLOWER fault t']],
    [
      'a shared address',
      [write(ErrorCode.NOT_LEADER_OR_FOLLOWER, 2)],
      ['write NOT_LEADER_OR_FOLLOWER fault t brokers 1 and 3 advertise the same address on listener OUT'],
    ],
    ['timeouts', [write(ErrorCode.REQUEST_TIMED_OUT, 0, 5_000)], ['write REQUEST_TIMED_OUT t', 'write slow']],
    ['a bug that one client triggers', [read(ErrorCode.UNKNOWN_SERVER_ERROR)], ['read UNKNOWN_SERVER_ERROR t']],
    [
      'a full limit',
      [write(ErrorCode.NOT_ENOUGH_REPLICAS)],
      ['write NOT_ENOUGH_REPLICAS t new clients are rejected, because jackdaw.producer.state.max.bytes is reached'],
    ],
    ["another broker's group", [offsetFetch('a')], []],
    ['a coordinator that rejects its group', [offsetFetch('c')], ['coordinator NOT_COORDINATOR fault']],
    ['no group coordinator', [lookup(0)], ['coordinator COORDINATOR_NOT_AVAILABLE fault']],
    ['no transaction coordinator', [lookup(1)], ['coordinator COORDINATOR_NOT_AVAILABLE']],
  ];
  for (const [name, outcomes, expected] of cases) assert.deepEqual(new Fixture().run(20, outcomes), expected, name);
});

test('a problem is reported and logged after 15 s, and ends after 10 s of good requests or 30 s of none', () => {
  for (const [seconds, traffic] of [
    [10, [good]],
    [31, []],
  ] as const) {
    const fixture = new Fixture();
    assert.deepEqual([fixture.run(15, [slow]), fixture.run(1, [slow])], [[], ['write slow']]);
    assert.deepEqual([fixture.run(seconds - 1, traffic), fixture.run(1, traffic)], [['write slow'], []]);
    assert.match(fixture.logged.join('\n'), /^write requests are slow;.*\nwrite requests have recovered$/);
    assert.deepEqual(fixture.run(5, [slow]), [], 'a later burst starts afresh');
  }
});

test('bursts and leader changes are not reported, but sparse traffic and a recurring problem are', () => {
  const after = (badSeconds: number, pauseSeconds: number, between: Outcome[]): boolean => {
    const fixture = new Fixture();
    const seen = Array.from({ length: 6 }, () => [...fixture.run(badSeconds, [slow]), ...fixture.run(pauseSeconds, between)]);
    return seen.flat().length > 0;
  };
  assert.deepEqual(
    [after(12, 50, [good]), after(2, 6, [good]), after(1, 9, []), after(4, 6, [good])],
    [false, false, true, true],
  );
});

test('writes that get no response, and a starved event loop, count as slow', () => {
  const hanging = new Fixture();
  hanging.waiting.push(hanging.contextOf(ApiKey.Produce), hanging.contextOf(ApiKey.Fetch), hanging.contextOf(ApiKey.JoinGroup));
  assert.deepEqual([hanging.run(20, []), new Fixture().run(20, [good], 300)], [['write slow'], ['write slow']]);
});

test("a stray fault does not turn one tenant's failures into the broker's", () => {
  const fixture = new Fixture();
  fixture.run(20, [write(ErrorCode.UNKNOWN_SERVER_ERROR)]);
  fixture.run(1, [write(ErrorCode.KAFKA_STORAGE_ERROR)]);
  assert.deepEqual(fixture.run(1, [write(ErrorCode.UNKNOWN_SERVER_ERROR)]), ['write UNKNOWN_SERVER_ERROR t']);
});

test("an earlier error in a response does not hide the broker's fault", () => {
  for (const first of [ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.REQUEST_TIMED_OUT]) {
    const partitionResponses = [first, ErrorCode.KAFKA_STORAGE_ERROR].map((errorCode, index) => ({ index, errorCode }));
    const response = { responses: [{ name: 't', partitionResponses }] };
    assert.deepEqual(new Fixture().run(20, [{ response }]), ['write KAFKA_STORAGE_ERROR fault t']);
  }
});

test('DescribeHealth tells any user which broker responds, and the rest only as the ACLs allow', async () => {
  const report = (mayName: (topic: string) => boolean) => ({ isAuthorized: true, symptoms: ['mine', 'theirs'].filter(mayName) });
  const broker = { nodeId: 7, clusterId: () => 'c', health: { report } };
  const describe = async (allowed: string[]) => {
    const context = { access: { wouldAllow: (_action: unknown, name: string) => allowed.includes(name) } };
    const response = await describeHealthHandler.handle(broker as never, { wantsAddressCheck: false }, context as never);
    const { nodeId, isAuthorized, symptoms } = response as Record<string, unknown>;
    return isAuthorized === true ? symptoms : [nodeId, symptoms];
  };
  assert.deepEqual([await describe(['mine']), await describe(['kafka-cluster', 'mine'])], [[7, []], ['mine']]);
});
