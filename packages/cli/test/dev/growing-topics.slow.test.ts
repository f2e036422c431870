/** Tests that topics gain replicas when a development cluster grows, while a producer keeps writing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, createTopics, describeConfigs, Producer } from '@jackdaw/client';
import { makeDirectory, until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdaw } from '../jackdaw-process.ts';

test(
  'a topic with an unset factor grows from one replica to three, and no write fails',
  { timeout: 180_000 },
  async (context) => {
    const env = { JACKDAW_DEV_DIR: makeDirectory('growing') };
    const run = async (words: string): Promise<void> => {
      const { code, stderr } = await jackdaw(words.split(' '), { env });
      assert.equal(code, 0, `${words}: ${stderr}`);
    };
    const [port, grpcPort, adminPort, registryPort] = await freePorts(4);
    context.after(() => run('dev down --clean --yes'));
    await run(
      `dev up --detach -n 1 --port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort} --registry-port ${registryPort}`,
    );
    const cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${port}` });
    context.after(() => cluster.close());
    await createTopics(cluster, [{ name: 'unset' }, { name: 'chosen', replicationFactor: 1 }]);
    const partitionOf = async (name: string) => (await cluster.topic(name, { isFresh: true })).partitions[0];

    const producer = new Producer(cluster);
    context.after(() => producer.close());
    let isAdded = false;
    const adding = run('dev add 2').finally(() => (isAdded = true));
    await until(
      'three in-sync replicas',
      async () => {
        await producer.send({ topic: 'unset', value: 'x' });
        return isAdded && (await partitionOf('unset'))?.isr.length === 3;
      },
      { timeoutMs: 120_000 },
    );
    await adding;
    await until('a minimum of two', async () => {
      const [configs] = await describeConfigs(cluster, [{ type: 'topic', name: 'unset' }], { keys: ['min.insync.replicas'] });
      return configs?.entries[0]?.value === '2';
    });
    await until('the other topic to have one replica', async () => (await partitionOf('chosen'))?.replicas.length === 1);
  },
);
