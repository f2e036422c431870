/** Tests what an operator sees after leaving a disk out of `log.dirs`, and the command that gives it up. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { jackdawBin, makeDirectory, TestProcess, until, type Ended } from '@jackdaw/harness';
import { ErrorCode } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { batchOf, createTopic, produce } from './broker-probe.ts';
import { BrokerProcess } from './broker-process.ts';
import { RawConnection } from './raw-connection.ts';

test('health names a disk that is no longer configured, and its command brings the partition back empty', async (context) => {
  const [one, two] = [makeDirectory('disk-one'), makeDirectory('disk-two')];
  const [port = 0, controllerPort = 0] = await freePorts(2);
  const run = (command: string): Promise<Ended> => {
    const args = [jackdawBin, ...command.split(' '), '-b', `127.0.0.1:${port}`];
    return new TestProcess({ file: process.execPath, args, env: process.env }).whenEnded(60_000);
  };
  const isWritable = async (partition: number): Promise<boolean> => {
    const connection = await RawConnection.open(port);
    const { errorCode } = await produce(connection, { topic: 'orders', partition, records: batchOf('value') });
    connection.close();
    return errorCode === ErrorCode.NONE;
  };

  const first = await BrokerProcess.start({ port, controllerPort, dataDir: `${one},${two}` });
  await createTopic(port, 'orders', { partitions: 2 });
  for (const partition of [0, 1]) await until('a write', () => isWritable(partition));
  await first.stop();
  const missing = existsSync(join(two, 'orders-0')) ? 0 : 1;

  const second = await BrokerProcess.start({ port, controllerPort, dataDir: one });
  context.after(() => second.stop());
  await until('the other partition is served', () => isWritable(1 - missing));
  assert.equal(await isWritable(missing), false);
  assert.equal(existsSync(join(one, `orders-${missing}`)), false);
  const { code, output } = await run('cluster health --exit-code');
  assert.notEqual(code, 0);
  assert.ok(output.includes(`${two} is no longer in log.dirs of broker 1, but holds `), output);
  const [, command = ''] = /`\S*jackdaw (partition elect .*--unclean)`/.exec(output) ?? assert.fail(output);

  assert.equal((await run(`${command} --yes`)).code, 0);
  await until('the partition is back', () => isWritable(missing));
  assert.equal((await run('cluster health --exit-code')).code, 0);
});

test('a broker warns of each partition that starts empty on a replaced disk, and of no other', async (context) => {
  const [one, two] = [makeDirectory('disk-one'), makeDirectory('disk-two')];
  const [port = 0, controllerPort = 0] = await freePorts(2);
  const options = { port, controllerPort, dataDir: `${one},${two}` };
  const writeToBoth = async (): Promise<void> => {
    const connection = await RawConnection.open(port);
    for (const partition of [0, 1]) {
      const request = { topic: 'orders', partition, records: batchOf('value') };
      await until('a write', async () => (await produce(connection, request)).errorCode === ErrorCode.NONE);
    }
    connection.close();
  };
  const warningsOf = ({ output }: BrokerProcess): string[] => output.split('\n').filter((line) => line.includes('last replica'));

  const first = await BrokerProcess.start(options);
  await createTopic(port, 'orders', { partitions: 2 });
  await writeToBoth();
  await first.stop();
  assert.deepEqual(warningsOf(first), []);
  const lost = existsSync(join(two, 'orders-0')) ? 0 : 1;
  rmSync(two, { recursive: true });
  mkdirSync(two);

  const second = await BrokerProcess.start(options);
  context.after(() => second.stop());
  await writeToBoth();
  await until('the warning', () => warningsOf(second).length > 0);
  const [warning = '', ...others] = warningsOf(second).filter((line) => line.includes('"orders"'));
  assert.match(warning, new RegExp(`"warn".*"partition":${lost}.*replaced disk, so it starts empty`));
  assert.deepEqual(others, []);
});
