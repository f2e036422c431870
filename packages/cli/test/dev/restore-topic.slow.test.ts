/** Tests that the restore command on the console's Backup page works in a development cluster, which has no config file. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdaw } from '../jackdaw-process.ts';

interface Points {
  readonly points?: readonly { readonly point: number; readonly contents: { readonly hasTopic?: boolean } | null }[];
}

test('a topic is restored with the key of the development cluster, from a point that has it', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-dev-restore-'));
  const [store, dataDir] = [join(directory, 'store'), ['--data-dir', join(directory, 'dev')]];
  context.after(async () => {
    await jackdaw(['dev', 'down', '--clean', '-y', ...dataDir]);
    rmSync(directory, { recursive: true, force: true });
  });
  const run = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await jackdaw(args);
    assert.equal(code, 0, stderr);
  };
  const [port, grpcPort, adminPort] = await freePorts(3);
  const settings = [
    `jackdaw.store.url=${store}`,
    'jackdaw.backup.enable=true',
    'jackdaw.backup.encryption.key=a-key-for-tests-which-has-enough-characters',
    'jackdaw.backup.interval.ms=200',
  ];
  const ports = `--port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort}`.split(' ');
  await run('dev', 'up', '-d', '-n', '1', ...ports, ...dataDir, ...settings.flatMap((setting) => ['--set', setting]));
  const newestPoint = async () => {
    const response = await fetch(`http://127.0.0.1:${adminPort}/api/v1/backup/points?topic=orders`);
    return ((await response.json()) as Points).points?.[0];
  };
  await until('a point without the topic', async () => (await newestPoint())?.contents?.hasTopic === false);
  const bootstrap = ['-b', `127.0.0.1:${port}`];
  await run('topic', 'create', 'orders', ...bootstrap);
  await until('a point with the topic', async () => (await newestPoint())?.contents?.hasTopic === true);
  const point = String((await newestPoint())?.point);
  await run('restore', '--from', store, '--point', point, '--topic=orders', '--as=orders-restored', ...bootstrap, ...dataDir);
  await run('topic', 'describe', 'orders-restored', ...bootstrap);
});
