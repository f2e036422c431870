/**
 * Tests that `jackdaw server format` sets the initial voters like `kafka-storage format` when the config has no static voters.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, describeQuorum } from '@jackdaw/client';
import { brokerCommand, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdaw, type Finished } from './jackdaw-process.ts';

const directoryIds = ['JEXY6aqzQY-32P5TStzaFg', 'MvDxzVmcRsaTz33bUuRU6A', '07R5amHmR32VDA6jHkGbTA'];

interface Node {
  readonly id: number;
  readonly clientPort: number;
  readonly controllerPort: number;
  readonly file: string;
}

/** Writes configs for nodes that have quorum bootstrap servers but no static voters. */
async function configured(count: number, roles = 'broker,controller'): Promise<Node[]> {
  const directory = makeDirectory('voters');
  const ports = await freePorts(2 * count);
  const nodes = Array.from({ length: count }, (_, i) => {
    const [clientPort = 0, controllerPort = 0] = ports.slice(2 * i);
    return { id: i + 1, clientPort, controllerPort, file: join(directory, `${i + 1}.properties`) };
  });
  const quorum = nodes.map(({ controllerPort }) => `127.0.0.1:${controllerPort}`).join(',');
  for (const { id, clientPort, controllerPort, file } of nodes) {
    const lines = [
      `node.id=${id}`,
      `process.roles=${roles}`,
      `listeners=PLAINTEXT://127.0.0.1:${clientPort},CONTROLLER://127.0.0.1:${controllerPort}`,
      `controller.quorum.bootstrap.servers=${quorum}`,
      `log.dirs=${join(directory, String(id))}`,
      'admin.port=-1',
    ];
    writeFileSync(file, `${lines.join('\n')}\n`);
  }
  return nodes;
}

function format({ file }: Node, ...more: string[]): Promise<Finished> {
  return jackdaw(['server', 'format', '-c', file, ...more]);
}

async function start(context: TestContext, nodes: readonly Node[]): Promise<Cluster> {
  const brokers = nodes.map(({ file }) => new TestProcess(brokerCommand({ args: ['-c', file] })));
  context.after(() => Promise.all(brokers.map((broker) => broker.stop('SIGKILL'))));
  const bootstrapServers = nodes.map(({ clientPort }) => `127.0.0.1:${clientPort}`).join(',');
  const cluster = await retryUntil('a connection', () => Cluster.connect({ bootstrapServers }), { timeoutMs: 120_000 });
  context.after(() => cluster.close());
  return cluster;
}

test(
  '--initial-controllers: nodes formatted with the same list form a cluster with the given directory ids',
  { timeout: 120_000 },
  async (context) => {
    const nodes = await configured(3);
    const list = nodes.map(({ id, controllerPort }, i) => `${id}@127.0.0.1:${controllerPort}:${directoryIds[i]}`).join(',');
    const clusterIds = new Set<string | undefined>();
    for (const [i, node] of nodes.entries()) {
      const { stdout, stderr } = await format(node, '--initial-controllers', list);
      const [, directory = '', clusterId] = /^formatted (\S+) for cluster (\S+)\n$/.exec(stdout) ?? [];
      clusterIds.add(clusterId);
      assert.notEqual(directory, '', stderr);
      assert.ok(readFileSync(join(directory, 'meta.properties'), 'utf8').includes(`directory.id=${directoryIds[i]}\n`));
    }
    assert.equal(clusterIds.size, 1);
    const { voters } = await describeQuorum(await start(context, nodes));
    assert.deepEqual(
      voters.map(({ replicaId }) => replicaId),
      [1, 2, 3],
    );
  },
);

test(
  '--standalone creates a cluster that a node with --no-initial-controllers joins as an observer',
  { timeout: 120_000 },
  async (context) => {
    const [first, second] = (await configured(2)) as [Node, Node];
    const clusterId = (await jackdaw(['server', 'random-uuid'])).stdout.trim();
    assert.equal((await format(first, '-t', clusterId, '--standalone')).code, 0);
    assert.equal((await format(second, '-t', clusterId, '--no-initial-controllers')).code, 0);
    const cluster = await start(context, [first, second]);
    for (;;) {
      const { voters, observers } = await describeQuorum(cluster);
      assert.deepEqual(
        voters.map(({ replicaId }) => replicaId),
        [1],
      );
      if (observers.some(({ replicaId }) => replicaId === 2)) break;
      await sleep(100, undefined, { signal: context.signal });
    }
  },
);

test('conflicting or malformed voter options are rejected and nothing is formatted', async () => {
  const [node] = (await configured(1)) as [Node];
  const [broker] = (await configured(1, 'broker')) as [Node];
  const id = directoryIds[0];
  for (const [at, words, expected] of [
    [node, ['-s', '-I', `1@h:9:${id}`], /--standalone and --initial-controllers are mutually exclusive/],
    [node, ['-s', '--no-initial-controllers'], /--standalone and --no-initial-controllers are mutually exclusive/],
    [node, ['-I', '1@h:9'], /"1@h:9" does not end with a directory id\nhint: .*random-uuid/],
    [node, ['-I', `1@h:0:${id}`], /USAGE: --initial-controllers: "1@h:0"/],
    [
      node,
      ['-I', `1@h:9:${id}`, '--set', 'controller.quorum.voters=1@h:9'],
      /cannot be combined with controller\.quorum\.voters/,
    ],
    [broker, ['-s'], /--standalone requires the controller role\nhint: add controller to process\.roles/],
  ] as const) {
    const { code, stderr, stdout } = await format(at, ...words);
    assert.match(stderr, expected);
    assert.deepEqual([code, stdout], [2, '']);
  }
});
