/** Tests that a broker notices a full disk, and when it has space again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, Cluster, createTopics } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import type { LogDirectory } from '@jackdaw/log';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { FullDisks } from '../../../src/core/storage/full-disks.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { startSecured } from '../security/secured-brokers.ts';

test('B10: a broker logs a warning when a full disk rejects a write', async (context) => {
  const { bootstrapServers, lines } = await startSecured(context, { listeners: 'PLAINTEXT://127.0.0.1:0' });
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(() => cluster.close());
  await createTopics(cluster, [{ name: 'orders', partitions: 1 }]);
  context.mock.method(systemPlatform.fs, 'space', () => ({ freeBytes: 0, totalBytes: 2 ** 30 }));
  const records = encodeBatch({ records: [{ key: null, value: Buffer.from('value') }] });
  const body = { acks: 1, timeoutMs: 30_000, topicData: [{ name: 'orders', partitionData: [{ index: 0, records }] }] };
  await until('a storage error', async () => {
    const { responses } = await cluster.callNode(1, apis.produce, body, { maxVersion: 12 });
    return responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.KAFKA_STORAGE_ERROR;
  });
  await until('the warning', () => lines('writes fail until space is freed').length > 0);
  assert.match(lines('writes fail until space is freed')[0] ?? '', /log directory .*jackdaw-secured-.* is full/);
});

test('a directory is full until it has rejected no write for ten checks, and is logged once in that time', () => {
  let warnings = 0;
  const disks = new FullDisks({ warn: () => void warnings++ });
  const space = { rejectedWrites: 0 };
  const check = (): string => disks.check([{ path: '/data', space } as LogDirectory]);
  assert.equal(check(), '');
  for (let i = 0; i < 20; i++) {
    space.rejectedWrites++;
    assert.equal(check(), '/data');
  }
  assert.deepEqual([Array.from({ length: 10 }, check).lastIndexOf('/data'), warnings], [8, 1]);
  space.rejectedWrites++;
  assert.deepEqual([check(), warnings], ['/data', 2]);
});
