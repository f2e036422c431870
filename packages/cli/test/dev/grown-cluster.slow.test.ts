/**
 * Tests growing and shrinking a development cluster until none of its original brokers remains.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { readState } from '../../src/dev/state.ts';
import { jackdaw, type Finished } from '../jackdaw-process.ts';

test('the cluster restarts after a broker is added and the original one is removed', { timeout: 180_000 }, async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-grown-'));
  const env = { JACKDAW_DEV_DIR: directory };
  const run = (words: string, input = ''): Promise<Finished> => jackdaw(words.split(' '), { env, input });
  const at = (id: number): string => `-b 127.0.0.1:${readState(directory)?.brokers.find((one) => one.id === id)?.port ?? 0}`;
  const expectDone = async (words: string, input = ''): Promise<string> => {
    const { code, stdout, stderr } = await run(words, input);
    assert.equal(code, 0, `${words}: ${stderr}`);
    return stdout + stderr;
  };
  context.after(async () => {
    await run('dev down --clean --yes');
    rmSync(directory, { recursive: true, force: true });
  });

  const [port, grpcPort, adminPort, registryPort] = await freePorts(4);
  const ports = `--port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort} --registry-port ${registryPort}`;
  await expectDone(`dev up --detach -n 1 ${ports}`);
  await expectDone(`topic create orders -p 4 -r 1 ${at(1)}`);
  await expectDone(`produce orders ${at(1)}`, 'one\ntwo\nthree\n');
  for (const [words, expected] of [
    ['dev add 0', /USAGE: count: 0 is outside 1\.\.50/],
    ['dev add 50', /USAGE: cannot add 50 to 1 brokers: a development cluster has at most 50/],
    ['dev remove 7', /NO_BROKER: broker 7 does not exist\nhint: the brokers are 1/],
    ['dev remove 1', /LAST_BROKER: broker 1 is the only broker\nhint: add another one with `.* dev add/],
  ] as const) {
    const { code, stderr } = await run(words);
    assert.match(stderr, expected, words);
    assert.ok(code === 1 || code === 2, words);
  }

  assert.match(await expectDone('dev add'), /^ +2 +running /m);
  const removed = await expectDone('dev remove 1');
  assert.match(removed, /the voters are now 2\nremoved broker 1 and its data; the remaining brokers are 2/);
  assert.equal(existsSync(join(directory, 'broker-1')), false);
  assert.doesNotMatch(await expectDone('dev status'), /^ +1 +/m);

  await expectDone('dev down');
  await expectDone('dev up --detach');
  const records = (await expectDone(`consume orders --from-beginning --exit -q ${at(2)}`)).trim().split('\n');
  assert.deepEqual(records.toSorted(), ['one', 'three', 'two']);
});
