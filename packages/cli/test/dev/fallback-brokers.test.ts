/**
 * Tests when a command without an address uses a development cluster's other brokers. An embedded cluster plays those brokers,
 * and a free port plays the default one.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import { recordDefaultPortOwner } from '../../src/dev/default-port.ts';
import { findFallback } from '../../src/dev/fallback-brokers.ts';
import { identityOf, isWindows, type ProcessIdentity } from '../../src/dev/process-identity.ts';
import { brokerPaths, writeState } from '../../src/dev/state.ts';
import { connectionSettings } from '../../src/settings.ts';

const options = { skip: isWindows && 'needs process start times' };
const clusterId = 'dev-fallback';
let cluster: TestCluster;
let live: ProcessIdentity | null;
let servedPort: number;
let defaultPort: number;

before(async () => {
  cluster = await startCluster({ config: { 'cluster.id': clusterId } });
  live = identityOf(process.pid) ?? null;
  servedPort = Number(cluster.bootstrapServers.split(':')[1]);
  [defaultPort = 0] = await freePorts(1);
});
after(() => cluster.stop());

type BrokerRow = readonly [port: number, process: ProcessIdentity | null];

function writeCluster(directory: string, rows: readonly BrokerRow[], id = clusterId): string {
  const brokers = rows.map(([port, process], i) => ({
    id: i + 1,
    port,
    grpcPort: 1,
    adminPort: 2,
    ...brokerPaths(directory, i + 1),
    process,
  }));
  writeState(directory, { version: 1, clusterId: id, sets: [], brokers });
  return directory;
}

/** Returns an environment whose default development cluster has these brokers. */
function withCluster(first: BrokerRow, second: BrokerRow, id = clusterId) {
  const home = makeDirectory('fallback-brokers');
  return { XDG_STATE_HOME: home, JACKDAW_DEV_DIR: writeCluster(join(home, 'usual'), [first, second], id) };
}

async function serversOf(env: Record<string, string>, port = defaultPort): Promise<string | undefined> {
  return (await findFallback(env, port))?.bootstrapServers;
}

test('the other brokers replace a broker that was killed or is still starting', options, async () => {
  assert.equal(await serversOf(withCluster([defaultPort, null], [servedPort, live])), cluster.bootstrapServers);
  assert.equal(await serversOf(withCluster([defaultPort, live], [servedPort, live])), cluster.bootstrapServers);
});

test('there is no fallback while the broker serves, or for a cluster on other ports', options, async () => {
  assert.equal(await serversOf(withCluster([servedPort, live], [servedPort, live]), servedPort), undefined);
  assert.equal(await serversOf(withCluster([defaultPort + 1, null], [servedPort, live])), undefined);
});

test('there is no fallback if another program has taken the port', options, async (context) => {
  const other = createServer((socket) => socket.destroy());
  await once(other.listen(defaultPort), 'listening');
  context.after(() => once(other.close(), 'close'));
  assert.equal(await serversOf(withCluster([defaultPort, null], [servedPort, live])), undefined);
});

test('there is no fallback after another cluster has had the port, even if that one is down too', options, async () => {
  // The embedded cluster first plays the other cluster, and then the remaining broker.
  const env = withCluster([servedPort, null], [defaultPort, live], 'dev-other');
  assert.equal(await serversOf(env, servedPort), undefined);
  writeCluster(env.JACKDAW_DEV_DIR, [
    [defaultPort, null],
    [servedPort, live],
  ]);
  assert.equal(await serversOf(env), undefined);
  recordDefaultPortOwner(env.JACKDAW_DEV_DIR, env);
  assert.equal(await serversOf(env), cluster.bootstrapServers);
});

test('a stale or damaged state file never leads to another cluster', options, async () => {
  const exited = { pid: process.pid, startedAt: 'earlier' };
  assert.equal(await serversOf(withCluster([defaultPort, exited], [servedPort, exited])), undefined);
  const env = withCluster([defaultPort, null], [servedPort, live], 'dev-other');
  assert.equal(await serversOf(env), undefined);
  writeFileSync(join(env.JACKDAW_DEV_DIR, 'dev.json'), '{');
  assert.equal(await serversOf(env), undefined);
});

test('the port belongs to the cluster that used it last, in any directory', options, async () => {
  const env = withCluster([defaultPort, null], [servedPort, live]);
  const later = writeCluster(join(env.XDG_STATE_HOME, 'later'), [[defaultPort, null]], 'dev-later');
  recordDefaultPortOwner(later, env);
  assert.equal(await serversOf(env), undefined);
  rmSync(later, { recursive: true });
  assert.equal(await serversOf(env), cluster.bootstrapServers);
  recordDefaultPortOwner(env.JACKDAW_DEV_DIR, env);
  assert.equal(await serversOf({ XDG_STATE_HOME: env.XDG_STATE_HOME }), cluster.bootstrapServers);
});

test('localhost:9092 counts as the default only if the user did not name it', () => {
  const none = { 'bootstrap-server': undefined, profile: undefined, 'command-config': undefined, 'command-property': undefined };
  const isDefault = (args: object, env = {}): boolean => connectionSettings({ ...none, ...args }, env).isDefaultAddress;
  assert.equal(isDefault({}), true);
  assert.equal(isDefault({ 'bootstrap-server': 'localhost:9092' }), false);
  assert.equal(isDefault({ 'command-property': ['bootstrap.servers=localhost:9092'] }), false);
  assert.equal(isDefault({}, { JACKDAW_BOOTSTRAP_SERVER: 'localhost:9092' }), false);
});
