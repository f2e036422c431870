/** Stops a broker process while threads of its libuv pool are stuck, as they are in the fsyncs of a hung disk. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { brokerCommand, makeDirectory, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

/** Once the FIFO exists, each fsync under `sick` opens it instead, which blocks the thread because there is no writer. */
const hangSyncs = `
  const fs = require('node:fs');
  const { fdatasync } = fs;
  const fifo = __dirname + '/fifo';
  const isHung = (file) => fs.existsSync(fifo) && fs.readlinkSync('/proc/self/fd/' + file).includes('/sick/');
  fs.fdatasync = (file, callback) => (isHung(file) ? fs.open(fifo, 'r', callback) : fdatasync(file, callback));
`;
const skip = process.platform !== 'linux' && 'needs /proc';

test('SIGTERM stops a broker with a hung disk, names the disk, and closes the other one cleanly', { skip }, async () => {
  const root = makeDirectory('jackdaw-hung-disk-');
  const [sick, healthy, preload] = [join(root, 'sick'), join(root, 'healthy'), join(root, 'hang.cjs')];
  writeFileSync(preload, hangSyncs);
  const [port, rpcPort, adminPort] = await freePorts(3);
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${rpcPort}`,
    `admin.port=${adminPort}`,
    `log.dirs=${sick},${healthy}`,
    'jackdaw.shutdown.disk.timeout.ms=3000',
  ];
  const broker = new TestProcess(brokerCommand({ settings, nodeFlags: ['--require', preload] }));
  await broker.whenReady(async () => (await fetch(`http://127.0.0.1:${adminPort}/health/ready`).catch(() => null))?.ok === true);
  execFileSync('mkfifo', [join(root, 'fifo')]);
  const { signal, output } = await broker.stop('SIGTERM', 60_000);
  assert.equal(signal, 'SIGKILL');
  assert.ok(output.includes(`DISK_HUNG: the disk of ${sick} made no progress`), output);
  assert.deepEqual(
    [sick, healthy].map((directory) => existsSync(join(directory, '.kafka_cleanshutdown'))),
    [false, true],
  );
});
