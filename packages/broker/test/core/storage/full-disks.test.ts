/** Tests that a broker notices a full disk, and when it has space again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, Cluster, createTopics } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import type { DiskSpace, LogDirectory } from '@jackdaw/log';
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

const mebibyte = 1 << 20;

/** Returns a directory of 1 TiB whose `freeBytes` exclude the reserve, and a function that checks it. */
function watchedDirectory(freeBytes: number) {
  const disk = {
    freeBytes,
    warnings: 0,
    rejectedWrites: 0,
    usableSpace: (): DiskSpace => ({ freeBytes: disk.freeBytes, totalBytes: 2 ** 40 }),
  };
  const disks = new FullDisks(
    {
      warn: () => {
        disk.warnings++;
      },
    },
    () => undefined,
  );
  const check = (isSuspect = false) => disks.check([{ path: '/data', space: disk } as unknown as LogDirectory], isSuspect);
  return { disk, check };
}

test('a directory over its quota is full until it has rejected no write for ten checks, and is logged once in that time', () => {
  const { disk, check } = watchedDirectory(2 ** 39);
  assert.equal(check().fullLogDir, '');
  for (let i = 0; i < 20; i++) {
    disk.rejectedWrites++;
    assert.equal(check().fullLogDir, '/data');
  }
  assert.deepEqual([Array.from({ length: 10 }, () => check().fullLogDir).lastIndexOf('/data'), disk.warnings], [8, 1]);
  disk.rejectedWrites++;
  assert.deepEqual([check().fullLogDir, disk.warnings], ['/data', 2]);
});

test('a directory stays full without further writes, until space is freed', () => {
  const { disk, check } = watchedDirectory(1_000);
  disk.rejectedWrites++;
  for (let i = 0; i < 100; i++) assert.equal(check().fullLogDir, '/data');
  disk.rejectedWrites++;
  disk.freeBytes = 10 * mebibyte;
  assert.deepEqual([check().fullLogDir, disk.warnings], ['', 1]);
});

test('a directory that has rejected no write is full only if the broker is sidelined for its disk', () => {
  const { check } = watchedDirectory(-mebibyte);
  assert.deepEqual([check().fullLogDir, check(true).fullLogDir], ['', '/data']);
  assert.equal(watchedDirectory(10 * mebibyte).check(true).fullLogDir, '');
});

test('a directory is low on space within 256 MiB of its reserve', () => {
  assert.deepEqual(
    [-1, 255, 256].map((mebibytes) => watchedDirectory(mebibytes * mebibyte).check().isLowOnSpace),
    [true, true, false],
  );
});
