/**
 * Requests whose numbers collide in V8's hash tables, or whose lists are matched against long lists in the broker's state. Each
 * would take ten seconds or more if the broker's work were quadratic.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { apis, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { CappedBroker, skipUnlessLinux } from './capped-broker.ts';

const maxCpuMs = 3_000;
const options = { skip: skipUnlessLinux };
let broker: CappedBroker;
before(async () => {
  if (!options.skip) broker = await CappedBroker.start({ users: ['alice'], settings: ['delegation.token.secret.key=secret'] });
});
after(() => (options.skip ? undefined : broker.stop()));

/** Inverts V8's hash function for 32-bit integers. */
function numberWithHash(hash: number): number {
  const unshift = (value: number, bits: number): number => {
    let result = value;
    for (let done = 0; done < 32; done += bits) result = value ^ (result >>> bits);
    return result;
  };
  const divide = (value: number, factor: number): number => {
    // Newton's iteration for the inverse modulo 2^32.
    let inverse = factor;
    for (let i = 0; i < 5; i++) inverse = Math.imul(inverse, 2 - Math.imul(factor, inverse));
    return Math.imul(value, inverse);
  };
  return divide(unshift(divide(unshift(divide(unshift(hash, 16), 2_057), 4), 5), 12) + 1, 32_767);
}

const colliding = Array.from({ length: 190_000 }, (_, i) => numberWithHash(((i % 32_768) << 17) | (i >> 15)));

async function expectCheap<Result>(work: () => Promise<Result>): Promise<Result> {
  const beforeMs = broker.eventLoopCpuMs;
  const result = await work();
  const cpuMs = broker.eventLoopCpuMs - beforeMs;
  assert.ok(cpuMs < maxCpuMs, `the request took ${cpuMs} ms of CPU time`);
  return result;
}

test('ListTransactions accepts colliding producer ids', options, async () => {
  const connection = await broker.open();
  const body = { stateFilters: [], producerIdFilters: colliding };
  const response = await expectCheap(() => connection.request({ ...apis.listTransactions, version: 1, body }));
  assert.equal(response.errorCode, ErrorCode.NONE);
});

test('colliding partition numbers are rejected with the limit and the remedy', options, async () => {
  const connection = await broker.open();
  const body = { groupId: 'group', topics: [{ name: 'steady', partitionIndexes: colliding }] };
  const response = await expectCheap(() => connection.request({ ...apis.offsetFetch, version: 7, body }));
  assert.equal(response.errorCode, ErrorCode.INVALID_REQUEST);
  await broker.expectServing();
  assert.match(broker.process.output, /more than 1000 different partition numbers.*name only partitions and brokers that exist"/);
});

test('colliding producer ids cost a partition no more than consecutive ones', options, async () => {
  const connection = await broker.open();
  const cpuMsOf = async (name: string, producerIds: readonly number[]): Promise<number> => {
    await broker.createTopic(name);
    const beforeMs = broker.eventLoopCpuMs;
    for (let start = 0; start < producerIds.length; start += 1_000) {
      const partitionData = producerIds.slice(start, start + 1_000).map((producerId) => ({
        index: 0,
        records: encodeBatch({
          records: [{ key: null, value: null, timestamp: Date.now() }],
          producerId,
          producerEpoch: 0,
          baseSequence: 0,
        }),
      }));
      const body = { transactionalId: null, acks: 1, timeoutMs: 60_000, topicData: [{ name, partitionData }] };
      const { responses } = await connection.request({ ...apis.produce, version: 9, body });
      assert.equal(responses[0]?.partitionResponses.at(-1)?.errorCode, ErrorCode.NONE);
    }
    return broker.eventLoopCpuMs - beforeMs;
  };
  const chosen = colliding.filter((id) => id >= 0).slice(0, 48_000);
  const consecutiveMs = await cpuMsOf('consecutive', [...chosen.keys()]);
  const chosenMs = await cpuMsOf('chosen', chosen);
  assert.ok(chosenMs < 2 * consecutiveMs, `${chosenMs} ms for colliding ids, and ${consecutiveMs} ms for consecutive ones`);
});

test('DescribeDelegationToken matches many owners against many renewers in linear time', options, async () => {
  const connection = await broker.open('alice');
  const users = (prefix: string, length: number) =>
    Array.from({ length }, (_, i) => ({ principalType: 'User', principalName: prefix + String(i).padStart(6, '0') }));
  const creation = { renewers: users('r', 20_000), maxLifetimeMs: -1 };
  const created = await connection.request({ ...apis.createDelegationToken, version: 2, body: creation });
  assert.equal(created.errorCode, ErrorCode.NONE);
  const body = { owners: [...users('u', 190_000), ...users('r', 1)] };
  const { tokens } = await expectCheap(() => connection.request({ ...apis.describeDelegationToken, version: 2, body }));
  assert.deepEqual(
    tokens.map(({ tokenId }) => tokenId),
    [created.tokenId],
  );
});

test('a repeated schedule partition is listed once and altered once, even with colliding offsets', options, async () => {
  const connection = await broker.open();
  const configs = [{ name: 'jackdaw.schedule.enable', value: 'true' }];
  const topic = { name: 'later', numPartitions: 1, replicationFactor: 1, assignments: [], configs };
  await connection.request({
    ...apis.createTopics,
    version: 7,
    body: { topics: [topic], timeoutMs: 30_000, validateOnly: false },
  });
  const listing = { topics: [0, 1].map(() => ({ name: 'later', partitions: [0] })), limit: 1, timeoutMs: 30_000 };
  const list = () => connection.request({ ...apis.listScheduledRecords, version: 0, body: listing });
  while ((await list()).topics[0]?.partitions[0]?.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.deepEqual(
    (await list()).topics.map(({ partitions }) => partitions.length),
    [1],
  );
  const partitions = [colliding, [0]].map((offsets) => ({ partitionIndex: 0, offsets }));
  const body = { action: 0, topics: [{ name: 'later', partitions }], timeoutMs: 30_000 };
  const { topics } = await expectCheap(() => connection.request({ ...apis.alterScheduledRecords, version: 0, body }));
  const [first, repeated] = topics[0]?.partitions ?? [];
  assert.deepEqual([first?.refused.length, repeated?.errorCode], [colliding.length, ErrorCode.INVALID_REQUEST]);
});
