/** Tests that `dev start` reports missing voters instead of waiting for them. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import type { DevBroker } from '../../src/dev/state-format.ts';
import { brokerPaths } from '../../src/dev/state.ts';
import { missingVoters } from '../../src/dev/voters.ts';
import { jackdaw, type Finished } from '../jackdaw-process.ts';

test(
  'starting one of three voters reports the missing voter, and dev start without an id starts the rest',
  { timeout: 180_000 },
  async (context) => {
    const directory = mkdtempSync(join(tmpdir(), 'jackdaw-start-'));
    const run = (words: string): Promise<Finished> => jackdaw(words.split(' '), { env: { JACKDAW_DEV_DIR: directory } });
    context.after(async () => {
      await run('dev down --clean --yes');
      rmSync(directory, { recursive: true, force: true });
    });
    // Retry, because the two ports after each free one may be in use.
    for (let tries = 0; tries < 5 && !existsSync(join(directory, 'dev.json')); tries++) {
      const [port, grpcPort, adminPort] = await freePorts(3);
      await run(`dev up --detach -n 3 --port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort}`);
    }
    assert.match((await run('dev start')).stderr, /ALREADY_RUNNING: all brokers are already running/);
    await run('dev down');
    const first = await run('dev start 1');
    assert.equal(first.code, 0, first.stderr);
    assert.match(first.stderr, /broker 1 waits for one more voter: `.* dev start 2`\n$/);
    assert.match((await run('dev add')).stderr, /NO_QUORUM: .* needs 1 more voter\(s\)\nhint: start them with `.* dev start 2`/);
    const others = await run('dev start');
    assert.equal(others.code, 0, others.stderr);
    assert.match(others.stderr, /brokers 2, 3 serve on port \d+, \d+\n$/);
  },
);

test('missing voters are counted among the first brokers, unless brokers were added or removed', () => {
  const stopped = (count: number): DevBroker[] =>
    Array.from({ length: count }, (_, i) => {
      return { id: i + 1, port: 1, grpcPort: 1, adminPort: 1, ...brokerPaths('/data', i + 1), process: null };
    });
  assert.deepEqual(missingVoters({ brokers: stopped(1) }), { count: 1, command: '`jackdaw dev start 1`' });
  assert.deepEqual(missingVoters({ brokers: stopped(7) }), { count: 3, command: '`jackdaw dev start`' });
  assert.equal(missingVoters({ brokers: stopped(3), hasChanged: true }), null);
});
