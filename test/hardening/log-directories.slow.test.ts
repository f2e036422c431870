/**
 * Tests a broker process with two log directories: a disk failure while serving (KIP-112), and SIGKILL during replica moves
 * between the disks (KIP-113). Every acknowledged record must survive exactly once.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterReplicaLogDirsRequest, alterReplicaLogDirsResponse, ErrorCode, errorName } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { whyNoLibraries } from '../faults/preload/compile.ts';
import { buildMisbehaviour, misbehave, underMisbehaviour, type Rule } from '../faults/preload/misbehave.ts';
import { batchOf, createTopic, fetch, produce, valuesOf } from './broker-probe.ts';
import { BrokerProcess } from './broker-process.ts';
import { RawConnection } from './raw-connection.ts';

interface TwoDisks {
  readonly one: string;
  readonly two: string;
  readonly start: () => Promise<BrokerProcess>;
  readonly misbehave: (rules: readonly Rule[]) => void;
}

/** Runs a test with two disks. The metadata is on the first, so that the broker can survive losing the second. */
async function withTwoDisks(body: (disks: TwoDisks) => Promise<void>): Promise<void> {
  const base = mkdtempSync(join(tmpdir(), 'jackdaw-two-disks-'));
  const [port = 0, controllerPort = 0] = await freePorts(2);
  const dataDir = join(base, 'broker', 'data');
  mkdirSync(dataDir, { recursive: true });
  const layout = { nodeId: 1, host: '127.0.0.1', port, controllerPort, dataDir, outputFile: '' };
  const command = underMisbehaviour(buildMisbehaviour(base), layout, { file: '', args: [], env: { UV_USE_IO_URING: '0' } });
  const [one, two] = [join(dataDir, 'one'), join(dataDir, 'two')];
  const started: BrokerProcess[] = [];
  try {
    await body({
      one,
      two,
      misbehave: (rules) => misbehave(layout, rules),
      start: async () => {
        const settings = [`log.dirs=${one},${two}`, 'log.segment.bytes=1048576'];
        const env = command.env as Record<string, string>;
        const broker = new BrokerProcess({ port, controllerPort, dataDir, settings, env });
        started.push(broker);
        await broker.whenServing();
        return broker;
      },
    });
  } finally {
    for (const broker of started) if (broker.isRunning) await broker.kill();
    rmSync(base, { recursive: true, force: true });
  }
}

async function readAll(port: number, partition: number): Promise<string[]> {
  const connection = await RawConnection.open(port);
  const values: string[] = [];
  try {
    for (;;) {
      const read = await fetch(connection, { topic: 'orders', partition, offset: values.length, maxWaitMs: 0 });
      assert.equal(read.errorCode, ErrorCode.NONE, errorName(read.errorCode));
      const more = valuesOf(read.records);
      if (more.length === 0) return values;
      values.push(...more);
    }
  } finally {
    connection.close();
  }
}

const partitions = [0, 1, 2, 3];

test('B9: a broker keeps serving from one disk after the other fails', { skip: whyNoLibraries() }, () =>
  withTwoDisks(async (disks) => {
    const broker = await disks.start();
    await createTopic(broker.port, 'orders', { partitions: partitions.length });
    const isOnTwo = (partition: number): boolean => existsSync(join(disks.two, `orders-${partition}`));
    assert.equal(partitions.filter(isOnTwo).length, 2, 'partitions are spread over the disks');
    const connection = await RawConnection.open(broker.port);
    const write = async (partition: number, value: string): Promise<number> =>
      (await produce(connection, { topic: 'orders', partition, records: batchOf(value) })).errorCode;
    for (const partition of partitions) assert.equal(await write(partition, 'before'), ErrorCode.NONE);
    disks.misbehave([{ call: 'sync', error: 'EIO', part: '/two/' }]);
    for (const partition of partitions) {
      const code = await write(partition, 'during');
      assert.equal(code === ErrorCode.NONE, !isOnTwo(partition), `partition ${partition}: ${errorName(code)}`);
    }
    connection.close();
    assert.ok(broker.isRunning, broker.output);
    await broker.stop();
    disks.misbehave([]);
    const again = await disks.start();
    for (const partition of partitions) {
      const values = await readAll(again.port, partition);
      assert.deepEqual(values.slice(0, isOnTwo(partition) ? 1 : 2), isOnTwo(partition) ? ['before'] : ['before', 'during']);
    }
  }),
);

async function move(port: number, path: string): Promise<void> {
  const connection = await RawConnection.open(port);
  const response = await connection.request({
    request: alterReplicaLogDirsRequest,
    response: alterReplicaLogDirsResponse,
    version: 2,
    body: { dirs: [{ path, topics: [{ name: 'orders', partitions: [0] }] }] },
  });
  connection.close();
  assert.equal(response.results[0]?.partitions[0]?.errorCode, ErrorCode.NONE);
}

/** Returns the log directories that hold the partition, ignoring copies that are marked for deletion. */
function directoriesOf({ one, two }: TwoDisks): string[] {
  return [one, two].filter((directory) => readdirSync(directory).includes('orders-0'));
}

/** Produces until the broker is killed, and appends the acknowledged values to `acknowledged`. */
async function writeOn(broker: BrokerProcess, acknowledged: string[], round: number): Promise<void> {
  const connection = await RawConnection.open(broker.port);
  try {
    for (let i = 0; ; i++) {
      const value = `${round}.${i} ${'x'.repeat(2_000)}`;
      const { errorCode } = await produce(connection, { topic: 'orders', records: batchOf(value) });
      if (errorCode === ErrorCode.NONE) acknowledged.push(value);
    }
  } catch {
    // The connection closes when the broker is killed.
  } finally {
    connection.close();
  }
}

test('F13: SIGKILL during a move leaves one log with all acknowledged records', { skip: whyNoLibraries() }, () =>
  withTwoDisks(async (disks) => {
    // Slow down fsync, so that kills fall between the steps of a move.
    disks.misbehave([{ call: 'sync', delayMs: [5, 40] }]);
    const acknowledged: string[] = [];
    let broker = await disks.start();
    await createTopic(broker.port, 'orders');
    const ends = new Set<string>();
    for (let round = 0; round < 12; round++) {
      const [from = ''] = directoriesOf(disks);
      const writing = writeOn(broker, acknowledged, round);
      await move(broker.port, from === disks.one ? disks.two : disks.one);
      await new Promise((resolve) => setTimeout(resolve, 60 * round));
      await broker.kill();
      await writing;
      broker = await disks.start();
      const directories = directoriesOf(disks);
      assert.equal(directories.length, 1, `round ${round}: ${directories.join()}`);
      ends.add(directories[0] === from ? 'stayed' : 'moved');
      const found = new Map<string, number>();
      for (const value of await readAll(broker.port, 0)) found.set(value, (found.get(value) ?? 0) + 1);
      const wrong = acknowledged.filter((value) => found.get(value) !== 1);
      assert.deepEqual(
        wrong.map((value) => value.split(' ')[0]),
        [],
        `round ${round}`,
      );
    }
    assert.ok(acknowledged.length > 0);
    assert.deepEqual([...ends].sort(), ['moved', 'stayed'], 'kills came before and after the change-over');
  }),
);
