/**
 * Tests that a log directory whose fsync hangs does not block other directories, and that a broker survives failures to write
 * its application log.
 */
import assert from 'node:assert/strict';
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { buildMisbehaviour, misbehave, underMisbehaviour } from '../faults/preload/misbehave.ts';
import { whyNoLibraries } from '../faults/preload/compile.ts';
import { batchOf, createTopic, expectServing, produce } from './broker-probe.ts';
import { BrokerProcess } from './broker-process.ts';
import { RawConnection } from './raw-connection.ts';

/** An odd count, so that the next partition is created on the healthy disk. */
const partitions = 41;

test('a hung disk blocks neither reads from other disks nor new topics', { skip: whyNoLibraries() }, async () => {
  const base = mkdtempSync(join(tmpdir(), 'jackdaw-hung-disk-'));
  const [port = 0, controllerPort = 0] = await freePorts(2);
  const dataDir = join(base, 'broker', 'data');
  mkdirSync(dataDir, { recursive: true });
  const layout = { nodeId: 1, host: '127.0.0.1', port, controllerPort, dataDir, outputFile: '' };
  const env = underMisbehaviour(buildMisbehaviour(base), layout, { file: '', args: [], env: { UV_USE_IO_URING: '0' } }).env;
  const settings = [
    `log.dirs=${dataDir}/hung,${dataDir}/sound`,
    `metadata.log.dir=${dataDir}/sound`,
    'jackdaw.acks1.mode=leader',
  ];
  const broker = new BrokerProcess({ port, controllerPort, dataDir, settings, env: env as Record<string, string> });
  try {
    await broker.whenServing();
    await createTopic(port, 'busy', { partitions });
    const connection = await RawConnection.open(port);
    misbehave(layout, [{ call: 'sync', delayMs: [60_000, 60_000], part: '/hung/busy' }]);
    // In this mode, an acks=1 write is acknowledged at the request's timeout even if its fsync has not finished.
    for (let partition = 0; partition < partitions; partition++) {
      const written = await produce(connection, {
        topic: 'busy',
        partition,
        records: batchOf(`${partition}`),
        acks: 1,
        timeoutMs: 1,
      });
      assert.equal(written.errorCode, ErrorCode.NONE);
    }
    connection.close();
    await createTopic(port, 'later');
    await expectServing(port, 'later');
  } finally {
    await broker.kill();
    rmSync(base, { recursive: true, force: true });
  }
});

test('a broker survives a full log output device', { skip: process.platform !== 'linux' && 'no /dev/full' }, async () => {
  const base = mkdtempSync(join(tmpdir(), 'jackdaw-full-log-'));
  const [port = 0, controllerPort = 0] = await freePorts(2);
  const full = openSync('/dev/full', 'w');
  const broker = new BrokerProcess({ port, controllerPort, dataDir: join(base, 'data'), logFile: full });
  try {
    await broker.whenAccepting();
    await createTopic(port, 'orders');
    await expectServing(port, 'orders');
    assert.ok(broker.isRunning);
  } finally {
    await broker.kill();
    closeSync(full);
    rmSync(base, { recursive: true, force: true });
  }
});
