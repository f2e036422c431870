/**
 * Tests the commands that judge a cluster's health, when its voters are not brokers.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, describeQuorum } from '@jackdaw/client';
import { brokerCommand, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('a dead dedicated controller makes the cluster unhealthy, and the others unsafe to stop', async (context) => {
  const [clientPort, ...controllerPorts] = await freePorts(5);
  const bootstrapServers = `127.0.0.1:${clientPort}`;
  const voters = [1, 2, 3];
  const nodes = controllerPorts.map((port, i) => {
    const isVoter = voters.includes(i + 1);
    const settings = [
      `node.id=${i + 1}`,
      `process.roles=${isVoter ? 'controller' : 'broker'}`,
      `listeners=${isVoter ? '' : `PLAINTEXT://${bootstrapServers},`}CONTROLLER://127.0.0.1:${port}`,
      `controller.quorum.voters=${voters.map((id) => `${id}@127.0.0.1:${controllerPorts[id - 1]}`).join(',')}`,
      `log.dirs=${makeDirectory('controllers')}`,
      'admin.port=-1',
    ];
    return new TestProcess(brokerCommand({ args: settings.flatMap((setting) => ['--set', setting]) }));
  });
  context.after(() => Promise.all(nodes.map((node) => node.stop('SIGKILL'))));
  const options = { timeoutMs: 120_000 };
  const cluster = await retryUntil('a connection', () => Cluster.connect({ bootstrapServers }), options);
  context.after(() => cluster.close());
  const run = (command: string) => jackdaw([...command.split(' '), '-b', bootstrapServers]);
  const expectHealth = async (code: number, offlineControllers: number[]) => {
    const result = await run('cluster health --exit-code -o json');
    const health = JSON.parse(result.stdout) as Record<string, unknown>;
    assert.deepEqual(
      [result.code, health['offlineControllers'], health['controllerId']],
      [code, offlineControllers, (await describeQuorum(cluster)).leaderId],
    );
    return true;
  };

  await retryUntil('a healthy cluster', () => expectHealth(0, []), options);
  assert.equal((await run('cluster restart-safe 2 --wait 20s')).code, 0);
  assert.equal((await run('cluster restart-safe 9')).code, 2);

  await nodes[0]?.stop('SIGKILL');
  await retryUntil('an unhealthy cluster', () => expectHealth(1, [1]), options);
  assert.match((await run('cluster health')).stdout, /Voter down: +controller 1 /);
  assert.match((await run('doctor')).stdout, /controller 1 is down/);
  const unsafe = await run('cluster restart-safe 2');
  assert.equal(unsafe.code, 1);
  assert.match(unsafe.stdout, /1 of 3 voters down: 1/);
  assert.equal((await run('cluster restart-safe 4 --wait 20s')).code, 0);
});
