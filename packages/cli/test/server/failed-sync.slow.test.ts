/** Stops broker processes whose disk has begun to fail its fsyncs. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { brokerCommand, makeDirectory, TestProcess } from '@jackdaw/harness';
import { freeRange } from './unit-process.ts';

/** Fails the fsync of each clean shutdown marker under `sick`, which is the last fsync of a stop. */
const failSyncs = `
  const fs = require('node:fs');
  const { fdatasync } = fs;
  const fails = (file) => /sick.*cleanshutdown/.test(fs.readlinkSync('/proc/self/fd/' + file));
  const error = Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });
  fs.fdatasync = (file, callback) => (fails(file) ? setImmediate(callback, error) : fdatasync(file, callback));
`;
const skip = process.platform !== 'linux' && 'needs /proc';

async function stopWithFailingDisk(directories: readonly string[], args: readonly string[] = []) {
  const root = makeDirectory('jackdaw-failed-sync-');
  const preload = join(root, 'fail.cjs');
  writeFileSync(preload, failSyncs);
  const port = await freeRange();
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`,
    `admin.port=${port + 2}`,
    `log.dirs=${directories.map((name) => join(root, name)).join(',')}`,
  ];
  const broker = new TestProcess(brokerCommand({ args, settings, nodeFlags: ['--require', preload] }));
  await broker.whenReady(() => broker.stderr.includes(' serving on '));
  const { code } = await broker.stop('SIGTERM', 60_000);
  return { root, code, stderr: broker.stderr };
}

test('a stop whose last fsync fails exits with 1 and names the directory and the error', { skip }, async () => {
  const { code, stderr } = await stopWithFailingDisk(['sick']);
  assert.match(stderr, /UNCLEAN_STOP: the shutdown was unclean: log directory \S+sick failed: EIO/);
  assert.equal(code, 1);
});

test('the stop also fails if the broker could run without that directory, and closes the others cleanly', { skip }, async () => {
  const { root, code, stderr } = await stopWithFailingDisk(['healthy', 'sick']);
  assert.match(stderr, /UNCLEAN_STOP: .*sick failed: EIO/);
  assert.equal(code, 1);
  assert.ok(existsSync(join(root, 'healthy', '.kafka_cleanshutdown')));
});

test('the supervisor exits with the error of a broker whose stop failed', { skip }, async () => {
  const { code, stderr } = await stopWithFailingDisk(['sick'], ['--brokers', '2']);
  assert.match(stderr, /UNCLEAN_STOP: broker \d \(instance \d\): the shutdown was unclean: .*EIO/);
  assert.equal(code, 1);
});
