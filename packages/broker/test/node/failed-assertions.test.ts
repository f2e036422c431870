/** Tests that background tasks end the process on a failed assertion, and retry after any other error. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { InvariantError } from '@jackdaw/base';
import { apis, Cluster, createTopics } from '@jackdaw/client';
import { GroupShard } from '@jackdaw/coordinator';
import { until } from '@jackdaw/harness';
import { LogManager } from '@jackdaw/log';
import { SchedulePartition } from '@jackdaw/schedule';
import { startSecured } from '../core/security/secured-brokers.ts';

interface Task {
  readonly name: string;
  readonly inject: (mock: TestContext['mock'], fail: () => never) => unknown;
  readonly start?: (cluster: Cluster) => Promise<unknown>;
  readonly logLine: string;
}

const tasks: readonly Task[] = [
  {
    name: 'a coordinator load',
    inject: (mock, fail) => mock.method(GroupShard.prototype, 'onLoaded', fail),
    start: (cluster) => cluster.callNode(1, apis.findCoordinator, { keyType: 0, coordinatorKeys: ['group'] }),
    logLine: 'cannot load',
  },
  {
    name: 'retention',
    inject: (mock, fail) => mock.method(LogManager.prototype, 'runRetention', fail),
    logLine: 'retention failed',
  },
  {
    name: 'compaction',
    inject: (mock, fail) => mock.method(LogManager.prototype, 'runCompaction', fail),
    logLine: 'compaction failed',
  },
  {
    name: 'scheduled delivery',
    inject: (mock, fail) => mock.method(SchedulePartition.prototype, 'next', fail),
    start: (cluster) => createTopics(cluster, [{ name: 'later', partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } }]),
    logLine: 'failed to deliver due scheduled records',
  },
];

/** Starts a broker in which the task throws `error`. The rejections that would have ended the process are collected instead. */
async function run(context: TestContext, { inject, start, logLine }: Task, error: Error) {
  const { bootstrapServers, lines } = await startSecured(context, {
    listeners: 'PLAINTEXT://127.0.0.1:0',
    'log.retention.check.interval.ms': '20',
    'log.cleaner.backoff.ms': '20',
  });
  const unhandled: unknown[] = [];
  const listeners = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection');
  process.on('unhandledRejection', (reason) => unhandled.push(reason));
  const cluster = await Cluster.connect({ bootstrapServers });
  context.after(async () => {
    await cluster.close();
    process.removeAllListeners('unhandledRejection');
    for (const listener of listeners) process.on('unhandledRejection', listener);
  });
  inject(context.mock, () => {
    throw error;
  });
  await start?.(cluster);
  await until('the error', () => unhandled.length + lines(logLine).length > 0);
  return { unhandled, logged: lines(logLine) };
}

for (const task of tasks) {
  test(`a failed assertion in ${task.name} is not caught`, async (context) => {
    const error = new InvariantError('planted');
    const { unhandled, logged } = await run(context, task, error);
    assert.deepEqual([unhandled[0], logged], [error, []]);
  });

  test(`any other error in ${task.name} is logged`, async (context) => {
    const { unhandled, logged } = await run(context, task, new Error('planted'));
    assert.deepEqual(unhandled, []);
    assert.match(logged[0] ?? '', /planted/);
  });
}
