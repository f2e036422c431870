/** Starts this tree on a release's data, while a stand-in for a node of an earlier release responds to pings. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { systemPlatform } from '@jackdaw/broker';
import { StoredCluster } from './stored-cluster.ts';

/** Unpacks the data, and responds as node 3 with the highest `jackdaw.version` of a release. */
async function withOlderNode(t: TestContext, release: string, maxLevel: number) {
  const cluster = await StoredCluster.unpack(release);
  t.after(() => cluster.close());
  const clusterId = /cluster\.id=(.+)/.exec(readFileSync(join(cluster.directory, 'data-1/meta.properties'), 'utf8'))?.[1] ?? '';
  const features = maxLevel === 0 ? [] : [{ name: 'jackdaw.version', minSupportedVersion: 0, maxSupportedVersion: maxLevel }];
  const reject = (stream: { end(): void }) => {
    stream.end();
    return { onMessage: () => {}, onEnd: () => {} };
  };
  const controllerPing = () => ({ clusterId, nodeId: 3, incarnationId: 'older', features });
  const port = Number(cluster.address(3, 'CONTROLLER').split(':')[1]);
  const respond = async () => {
    const server = await systemPlatform.rpc.serve('127.0.0.1', port, {
      raftLink: reject,
      controllerLink: reject,
      controllerPing,
    });
    t.after(() => server.close());
    return server;
  };
  return { cluster, older: await respond(), respond };
}

/** The files of a node, apart from the quorum's database, which LevelDB rewrites whenever it is opened. */
function logFilesOf(directory: string): Map<string, Buffer> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files
    .filter(({ parentPath }) => !parentPath.endsWith('raft'))
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(paths.map((path) => [path, readFileSync(path)]));
}

for (const [release, level] of Object.entries({ '0.1.0': 0, '0.4.0': 3 })) {
  test(`F15: a running node of ${release} blocks the start before the logs are opened, and a dead one does not`, async (t) => {
    const { cluster, older, respond } = await withOlderNode(t, release, level);
    const before = logFilesOf(join(cluster.directory, 'data-1'));
    await assert.rejects(cluster.checkConfig(1), /node 3 at .* runs a release before 0\.8\.0.*stop all nodes/s);
    const { code, output } = await cluster.start(cluster.settings(1)).whenEnded(60_000);
    assert.equal(code, 1);
    assert.match(output, new RegExp(`the cluster is at ${level}, .* node 3 at ${cluster.address(3, 'CONTROLLER')}`));
    assert.match(output, /Stop all nodes/);
    assert.deepEqual(logFilesOf(join(cluster.directory, 'data-1')), before);

    await older.close();
    assert.match(await cluster.checkConfig(1), /^cluster: not checked, because no node of this cluster responded at/m);
    await cluster.serve(cluster.settings(1), cluster.settings(2));
    assert.match(await cluster.run('cluster features'), /jackdaw\.version +7/);

    // After the raise, a forgotten node of the earlier release must not keep the others from restarting.
    await respond();
    await cluster.brokers.at(-1)?.stop('SIGKILL');
    await cluster.serve(cluster.settings(2));
  });
}

test('F15: beside 0.8.0, a node that wins the election below the minimum level stops, and names the command', async (t) => {
  const { cluster } = await withOlderNode(t, '0.4.0', 7);
  const nodes = [1, 2].map((id) => cluster.start(cluster.settings(id)));
  const { code, output } = await Promise.race(nodes.map(({ ended }) => ended));
  assert.equal(code, 1);
  assert.match(output, /the cluster is at 3, .* node 3 at .*hint: run `.* cluster features upgrade`/s);
  for (const id of [1, 2]) assert.ok(!readdirSync(join(cluster.directory, `data-${id}`)).includes('crashes.json'));
  const follower = nodes.find(({ isRunning }) => isRunning) ?? assert.fail('both nodes have stopped');
  await follower.whenReady(() => follower.output.includes('jackdaw cluster features upgrade'));
  for (const node of nodes) assert.doesNotMatch(node.output, /became the active controller|"registered"/);
});
