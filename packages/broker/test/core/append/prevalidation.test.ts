/** Tests that real validation threads change neither the responses to Produce requests nor the order of their records. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '@jackdaw/base';
import { alterConfigs, Cluster, createTopics, listOffsets } from '@jackdaw/client';
import { nodeCodecs, type ValidationResults, type ValidationWorkerListener } from '@jackdaw/codecs';
import {
  apis,
  codecGzip,
  codecLz4,
  codecNone,
  codecSnappy,
  codecZstd,
  encodeBatch,
  ErrorCode,
  type CodecId,
  type Codecs,
} from '@jackdaw/protocol';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { startValidationThread } from '../../../src/runtime/platform/validation-thread.ts';
import { startSecured } from '../security/secured-brokers.ts';

const prng = new Prng(1);
const nowMs = Date.now();
const topics = {
  plain: {},
  compacted: { 'cleanup.policy': 'compact' },
  recent: { 'message.timestamp.before.max.ms': '3600000' },
  small: { 'max.decompressed.message.bytes': '5000' },
  recompressed: { 'compression.type': 'gzip' },
};

function batchOf(codec: CodecId, { hasKeys = true, ageMs = 0, padding = 0, codecs = nodeCodecs } = {}): Uint8Array {
  const records = [5, 0, 9, 0].map((olderMs) => ({
    timestamp: nowMs - ageMs - olderMs,
    key: hasKeys ? Buffer.from('key') : null,
    value: Buffer.concat([prng.bytes(5_000), Buffer.alloc(padding)]),
  }));
  return encodeBatch({ records, codec }, codecs);
}

/** Starts a broker. While `threads.held` is not null, it collects the results of the threads instead of delivering them. */
async function start(context: TestContext, threadCount: number) {
  const threads = { accepted: 0, held: null as (() => void)[] | null };
  context.mock.method(
    systemPlatform as Required<typeof systemPlatform>,
    'startValidationWorker',
    (listener: ValidationWorkerListener) => {
      const onResults = (results: ValidationResults): void => {
        threads.accepted += results.filter((result) => result !== null).length;
        if (threads.held === null) listener.onResults(results);
        else threads.held.push(() => listener.onResults(results));
      };
      return startValidationThread({ ...listener, onResults });
    },
  );
  const { bootstrapServers } = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'jackdaw.validation.threads': String(threadCount),
  });
  const client = await Cluster.connect({ bootstrapServers });
  context.after(() => client.close());
  await createTopics(
    client,
    Object.entries(topics).map(([name, configs]) => ({ name, partitions: 1, configs })),
  );
  const produce = async (name: string, records: Uint8Array) => {
    const body = { acks: 1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
    const { responses } = await client.callNode(1, apis.produce, body, { maxVersion: 12 });
    return responses[0]!.partitionResponses[0]!;
  };
  if (threadCount > 0) while (threads.accepted === 0) await produce('compacted', batchOf(codecLz4));
  const release = async (count: number, meanwhile: () => Promise<unknown>): Promise<void> => {
    while (threads.held!.length < count) await sleep(1);
    await meanwhile();
    for (const deliver of threads.held!) deliver();
    threads.held = null;
  };
  return { client, bootstrapServers, threads, produce, release };
}

test('valid and invalid batches get the same responses with and without threads', async (context) => {
  const altering = (alter: (bytes: Uint8Array) => Uint8Array): Codecs => ({
    ...nodeCodecs,
    compress: (codec, bytes) => nodeCodecs.compress(codec, alter(bytes)),
  });
  const truncating: Codecs = { ...nodeCodecs, compress: (codec, bytes) => nodeCodecs.compress(codec, bytes).subarray(0, -100) };
  const cases = ([codecGzip, codecSnappy, codecLz4, codecZstd] as const).flatMap((codec): [string, Uint8Array, ErrorCode][] => [
    ['plain', batchOf(codec), ErrorCode.NONE],
    ['plain', batchOf(codec, { padding: 1_100_000 }), ErrorCode.NONE],
    ['recompressed', batchOf(codec), ErrorCode.NONE],
    ['compacted', batchOf(codec, { hasKeys: false }), ErrorCode.INVALID_RECORD],
    ['recent', batchOf(codec, { ageMs: 7_200_000 }), ErrorCode.INVALID_TIMESTAMP],
    ['small', batchOf(codec), ErrorCode.MESSAGE_TOO_LARGE],
    ['plain', batchOf(codec, { codecs: truncating }), ErrorCode.INVALID_RECORD],
    ['plain', batchOf(codec, { codecs: altering((bytes) => Buffer.concat([bytes, Buffer.of(0)])) }), ErrorCode.INVALID_RECORD],
    ['plain', Uint8Array.from(batchOf(codec), (byte, i) => (i === 17 ? ~byte : byte)), ErrorCode.CORRUPT_MESSAGE],
  ]);
  const outcomes = [];
  for (const threadCount of [0, 1]) {
    const { client, threads, produce } = await start(context, threadCount);
    const responses = [];
    for (const [name, records, errorCode] of cases) {
      const response = await produce(name, records);
      assert.equal(response.errorCode, errorCode, `${name}: ${response.errorMessage}`);
      // The limits in a timestamp error depend on the current time.
      responses.push(JSON.stringify(response).replaceAll(/within \[[^\]]+\]/g, ''));
    }
    assert.equal(threads.accepted > cases.length / 9, threadCount > 0);
    outcomes.push([responses, await listOffsets(client, [{ topic: 'plain', partition: 0, at: { timestamp: nowMs } }])]);
  }
  assert.deepEqual(outcomes[1], outcomes[0]);
});

test('later requests on a connection wait for a batch that a thread validates', async (context) => {
  const { threads, produce, release } = await start(context, 1);
  threads.held = [];
  const responses = ([codecZstd, codecNone, codecLz4, codecNone] as const).map((codec) => produce('plain', batchOf(codec)));
  await release(2, () => Promise.resolve());
  assert.deepEqual(
    (await Promise.all(responses)).map(({ baseOffset }) => baseOffset),
    [0, 4, 8, 12],
  );
});

test('a config that changes while a thread validates a batch applies to that batch', async (context) => {
  const { bootstrapServers, threads, produce, release } = await start(context, 1);
  const admin = await Cluster.connect({ bootstrapServers });
  context.after(() => admin.close());
  threads.held = [];
  const response = produce('plain', batchOf(codecLz4, { hasKeys: false }));
  const change = { key: 'cleanup.policy', value: 'compact', operation: 'set' } as const;
  await release(1, () => alterConfigs(admin, { type: 'topic', name: 'plain' }, [change]));
  assert.equal((await response).errorCode, ErrorCode.INVALID_RECORD);
});
