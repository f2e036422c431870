/**
 * Upgrades one node of a cluster that runs 0.8.0 below the minimum feature level. The node must name the command that raises the
 * level, and join once that has been run.
 *
 *     node dist/test/upgrade/lower-level.js PROGRAM-OF-0.8.0
 */
import assert from 'node:assert/strict';
import { retryUntil } from '@jackdaw/harness';
import { StoredCluster } from './stored-cluster.ts';

const [releaseProgram] = process.argv.slice(2);
assert.ok(releaseProgram !== undefined, 'usage: lower-level.js PROGRAM-OF-0.8.0');

const cluster = await StoredCluster.unpack('0.4.0');
const nodes = cluster.nodeIds.map((id) => cluster.start(cluster.settings(id), releaseProgram));
const expectHealthy = () =>
  retryUntil('the cluster is healthy', () => cluster.run('cluster health --exit-code'), { timeoutMs: 90_000 });
await expectHealthy();
await assert.rejects(cluster.checkConfig(3), /below jackdaw\.version 7.*cluster features upgrade -b \S+:\d+/s);

await nodes[2]?.stop('SIGTERM');
const upgraded = cluster.start(cluster.settings(3));
await upgraded.whenReady(() => /the cluster is at 3, .* run `jackdaw cluster features upgrade`/.test(upgraded.output));
assert.doesNotMatch(upgraded.output, /"registered"/);
assert.match(await cluster.run('cluster features'), /jackdaw\.version +3/);

await cluster.run('cluster features upgrade');
await upgraded.whenReady(() => upgraded.output.includes('clients are served'));
await expectHealthy();
assert.match(await cluster.checkConfig(1), /^cluster: this release can join it$/m);
assert.equal((await cluster.run('consume orders --from-beginning --exit')).split('\n').length, 200);
await cluster.close();
console.log('ok    beside 0.8.0 at a lower level, a node names the command, and joins once the level is raised');
