/**
 * Every array of every Kafka API, at the element limit and beyond it, against a broker with 1 GiB: the broker survives, a second
 * client is served meanwhile, and ten times the elements cost about ten times as much.
 *
 * `PART=2/8` selects an eighth of the arrays.
 */
import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { partOf } from '@jackdaw/harness';
import { apis, encodeRequestFrame, ErrorCode } from '@jackdaw/protocol';
import { frameOf, headerBytes } from '../hardening/raw-connection.ts';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';
import { wideBody, wideCases, type Filling, type WideCase } from './wide-requests.ts';

/** A little below the default of jackdaw.max.request.elements. */
const largestCount = 261_000;
/** The limit on event-loop CPU time per stall. Quadratic work on this many elements would take minutes. */
const maxStallMs = 5_000;

const options = { skip: skipUnlessLinux };
let broker: CappedBroker;
let names = 0;
async function start(): Promise<void> {
  broker = await CappedBroker.start({ settings: ['group.initial.rebalance.delay.ms=0'] });
  const connection = await broker.open();
  for (const keyType of [0, 1]) {
    const body = { keyType, coordinatorKeys: ['any'] };
    while ((await connection.request({ ...apis.findCoordinator, version: 4, body })).coordinators[0]?.errorCode !== 0);
  }
}
before(() => (options.skip ? undefined : start()));
// One crash must not fail the cases after it.
beforeEach(() => (broker.isAlive ? undefined : broker.stop().then(start)));
after(() => (options.skip ? undefined : broker.stop()));

async function send(wide: WideCase, filling: Pick<Filling, 'count' | 'isDistinct'> & { name?: string }) {
  const topic = `target-${names++}`;
  const body = wideBody(wide, { name: topic, topicId: await broker.createTopic(topic), ...filling });
  const header = { apiKey: wide.api.key, apiVersion: wide.version, correlationId: 1, clientId: 'wide' };
  const frame = Buffer.concat(encodeRequestFrame({ schema: wide.api.request, header, body }));
  const connection = await broker.open();
  broker.resetPeakRss();
  const beforeMs = broker.eventLoopCpuMs;
  const stallMs = await broker.longestStallMs(() => (connection.send(frame), connection.nextFrame(120_000)));
  connection.close();
  assert.ok(stallMs < maxStallMs, `a second client waited for ${stallMs} ms of CPU time`);
  return { stallMs, cpuMs: broker.eventLoopCpuMs - beforeMs, peakMib: broker.peakRssBytes / mebibyte };
}

for (const wide of partOf(wideCases(), process.env['PART'])) {
  test(`${wide.api.name} v${wide.version} ${wide.path.join('.')}`, options, async (t) => {
    await send(wide, { count: 1_500, isDistinct: true, name: 'x'.repeat(32_000) });
    await send(wide, { count: 3_000, isDistinct: true, name: 'x'.repeat(9_900) });
    const repeated = await send(wide, { count: largestCount, isDistinct: false });
    const tenth = await send(wide, { count: largestCount / 10, isDistinct: true });
    const whole = await send(wide, { count: largestCount, isDistinct: true });
    await broker.expectServing();
    const ratio = whole.cpuMs / Math.max(tenth.cpuMs, 20);
    const measurements = [ratio, Math.max(whole.stallMs, repeated.stallMs), Math.max(whole.peakMib, repeated.peakMib)].map(
      Math.round,
    );
    t.diagnostic(`${t.name}: CPU ratio ${measurements[0]}, stall ${measurements[1]} ms, peak ${measurements[2]} MiB`);
    assert.ok(ratio < 50, `ten times the elements took ${ratio} times the CPU time`);
  });
}

test('a ShareFetch of a million partitions is rejected with the limit and the remedy', options, async () => {
  const [wide] = wideCases().filter(({ api, path }) => api.name === 'ShareFetch' && path.join() === 'topics,partitions');
  assert.ok(wide !== undefined);
  const connection = await broker.open();
  const topicId = await broker.createTopic('steady');
  const fetch = (count: number) => {
    const body = wideBody(wide, { count, isDistinct: true, name: 'queue', topicId }) as never;
    return connection.request({ ...apis.shareFetch, version: wide.version, body });
  };
  const response = await fetch(1_000_000);
  assert.equal(response.errorCode, ErrorCode.INVALID_REQUEST);
  assert.match(response.errorMessage ?? '', /1000001 elements, but the limit is 262144.*jackdaw\.max\.request\.elements/);
  assert.equal((await fetch(190_000)).errorCode, ErrorCode.SHARE_SESSION_LIMIT_REACHED);
  assert.equal((await fetch(10)).errorCode, ErrorCode.NONE);
});

test('four OffsetFetch requests for 900,000 offsets each are served at once', options, async (t) => {
  await broker.createTopic('exported', { partitions: 100 });
  const topics = [{ name: 'exported', partitionIndexes: Array.from({ length: 100 }, (_, partition) => partition) }];
  const body = { groups: Array.from({ length: 9_000 }, (_, i) => ({ groupId: `exporter-${i}`, topics })) };
  broker.resetPeakRss();
  const fetch = async (): Promise<number> => {
    const { groups } = await (await broker.open()).request({ ...apis.offsetFetch, version: 8, body, timeoutMs: 300_000 });
    return groups.reduce((sum, group) => sum + (group.topics[0]?.partitions.length ?? 0), 0);
  };
  assert.deepEqual(await Promise.all([fetch(), fetch(), fetch(), fetch()]), [900_000, 900_000, 900_000, 900_000]);
  t.diagnostic(`peak ${Math.round(broker.peakRssBytes / mebibyte)} MiB`);
  await broker.expectServing();
});

test('every API rejects more tagged fields than the limit', options, async () => {
  // Rejections are logged with a rate limit, which the earlier tests have used up.
  await broker.stop().then(start);
  // The count 1,048,576 as a varint, and enough bytes for so many fields.
  const tags = Buffer.concat([Buffer.from([0x80, 0x80, 0x40]), Buffer.alloc(2 * mebibyte)]);
  for (const { key, maxVersion, flexibleFrom } of Object.values(apis)) {
    if (flexibleFrom === null) continue;
    const connection = await broker.open();
    connection.send(frameOf(headerBytes({ apiKey: key, apiVersion: maxVersion, correlationId: 1 }), tags));
    assert.equal(await connection.nextFrame(), null);
  }
  assert.match(broker.process.output, /at least 1048576 elements/);
  await broker.expectServing();
});
