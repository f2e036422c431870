/** Tests a broker with 1 GiB while one user keeps every path busy that holds a whole batch. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeCodecs } from '@jackdaw/codecs';
import {
  apis,
  codecNone,
  codecSnappy,
  codecZstd,
  encodeBatch,
  ErrorCode,
  type CodecId,
  type RecordHeader,
} from '@jackdaw/protocol';
import { fetch } from '../hardening/broker-probe.ts';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { mebibyte, skipUnlessLinux } from './capped-broker.ts';
import { HttpBroker, times } from './http-broker.ts';

const options = { skip: skipUnlessLinux, timeout: 600_000 };
const topics: Readonly<Record<string, Record<string, string>>> = {
  plain: {},
  snappy: {},
  zstd: {},
  recompressed: { 'compression.type': 'lz4' },
  scheduled: { 'jackdaw.schedule.enable': 'true' },
  compacted: { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' },
};

function batchOf(count: number, value: Uint8Array, codec: CodecId, headers: RecordHeader[] = []): Uint8Array {
  const records = times(count, (i) => ({ key: Buffer.from(String(i)), value, headers, timestamp: Date.now() }));
  return encodeBatch({ records, codec }, nodeCodecs);
}

async function produce(connection: RawConnection, name: string, records: Uint8Array) {
  const body = { acks: -1, timeoutMs: 120_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  const { responses } = await connection.request({ ...apis.produce, version: 9, body, timeoutMs: 120_000 });
  return responses[0]?.partitionResponses[0] ?? assert.fail('no response');
}

async function start(context: TestContext, ...settings: string[]): Promise<HttpBroker> {
  const broker = await HttpBroker.start(['log.cleaner.backoff.ms=100', ...settings]);
  context.after(() => broker.stop());
  for (const [name, configs] of Object.entries(topics)) {
    await broker.capped.createTopic(name, {
      configs: { ...configs, 'max.decompressed.message.bytes': '120000000', 'max.message.bytes': '120000000' },
    });
  }
  return broker;
}

test('topic configs cannot admit a batch above a tenth of the memory', options, async (context) => {
  const connection = await (await start(context, 'socket.request.max.bytes=120000000')).capped.open('mallory');
  for (const codec of [codecNone, codecZstd] as const) {
    const { errorCode, errorMessage } = await produce(connection, 'plain', batchOf(1, Buffer.alloc(103 * mebibyte), codec));
    assert.equal(errorCode, ErrorCode.MESSAGE_TOO_LARGE);
    assert.match(errorMessage ?? '', /jackdaw\.max\.batch\.bytes=107374182.*Send smaller batches/);
  }
});

test('batches of 32 MiB are produced, rewritten, delivered and read through every route at once', options, (context) =>
  useEveryRoute(context, { mebibytes: 32, maxPeakBytes: 750 * mebibyte, busyStatuses: [503] }),
);

// At this size, reads take turns, so those over HTTP may also time out.
test('the broker survives the same with the largest batches', options, (context) =>
  useEveryRoute(context, { mebibytes: 100, maxPeakBytes: 900 * mebibyte, busyStatuses: [500, 503, 504], rounds: 2 }),
);

async function useEveryRoute(
  context: TestContext,
  {
    mebibytes,
    maxPeakBytes,
    busyStatuses,
    rounds = 3,
  }: { mebibytes: number; maxPeakBytes: number; busyStatuses: number[]; rounds?: number },
): Promise<void> {
  const broker = await start(context);
  const { capped } = broker;
  const json = Buffer.from(`[${'{},'.repeat(340_000)}{}]`);
  const due = Object.entries({ 'deliver-after': '1', 'deliver-to': 'plain' });
  const headers = due.map(([key, value]) => ({ key, value: Buffer.from(value) }));
  const zstd = batchOf(mebibytes, json, codecZstd);
  const batches = {
    plain: batchOf(mebibytes, json, codecNone),
    snappy: batchOf(mebibytes, json, codecSnappy),
    zstd,
    recompressed: zstd,
    compacted: zstd,
    scheduled: batchOf(1, Buffer.alloc((mebibytes - 1) * mebibyte, 'x'), codecZstd, headers),
  };
  const producers = Object.entries(batches).map(([topic, records]) => async () => {
    const { errorCode, errorMessage } = await produce(await capped.open('mallory'), topic, records);
    assert.equal(errorCode, ErrorCode.NONE, `${topic}: ${errorMessage}`);
  });
  const pages = await broker.console('mallory');
  const httpReaders = [
    () => broker.api('mallory').request('GET', '/topics/zstd/partitions/0/records?offset=0'),
    () => broker.api('mallory').request('GET', '/topics/plain/partitions/0/records?offset=0'),
    () => pages.request('GET', '/api/v1/topics/zstd/messages?match=json.x==1'),
    () => pages.request('GET', '/api/v1/topics/plain/messages?from=start'),
    () => pages.request('GET', '/api/v1/topics/snappy/download?limit=4'),
  ].map((read) => async () => {
    const { status, text } = await read().catch((error: unknown) => {
      // A download whose read times out after its first record can only be aborted.
      if (!busyStatuses.includes(504) || !capped.isAlive) throw error;
      return { status: 504, text: '' };
    });
    assert.ok(status === 200 || busyStatuses.includes(status), `${status} ${text.slice(0, 300)}`);
  });
  const consume = async (): Promise<void> => {
    const { records } = await fetch(await capped.open('mallory'), { topic: 'plain', offset: 0, timeoutMs: 120_000 });
    assert.equal(records?.length, batches.plain.length);
  };

  for (const producer of producers) await producer();
  const clients = [...producers, ...httpReaders, consume, consume, () => capped.expectServing('alice')];
  await Promise.all(
    clients.map(async (client) => {
      for (let round = 0; round < rounds; round++) await client();
    }),
  ).catch(async (cause: unknown) => {
    await sleep(500);
    const state = capped.isAlive ? 'is alive' : 'has died';
    throw new Error(`a client failed, and the broker ${state}:\n${capped.process.output.slice(-3_000)}`, { cause });
  });
  await broker.expectServing();
  context.diagnostic(`peak ${Math.round(capped.peakRssBytes / mebibyte)} MiB`);
  assert.ok(capped.peakRssBytes < maxPeakBytes, `a peak of ${capped.peakRssBytes} bytes`);
}
