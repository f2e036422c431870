/**
 * Tests that users in the JAAS config become cluster users at the first startup. After that, an old password fails on every
 * broker, even if it is still in a config file.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Prng } from '@jackdaw/base';
import { Cluster, deleteUser, listUsers, setPassword, type User } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { encodeRecordBatch, jackdawVersionFeature, supportedFeatures, type MetadataRecord } from '@jackdaw/metadata';
import { freePorts } from '@jackdaw/testing';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { RaftStore } from '../../../src/core/quorum/raft-store.ts';
import { startSecured, type Secured } from './secured-brokers.ts';

const mechanism = 'SCRAM-SHA-256';
const clusterId = 'first-users';
const ids = [1, 2, 3] as const;

/** Three brokers with persistent data, each with its own users in its JAAS config. */
class Trio {
  readonly running = new Map<number, Secured>();
  readonly #context: TestContext;
  readonly #root = mkdtempSync(join(tmpdir(), 'jackdaw-first-users-'));
  readonly #ports: readonly number[];

  private constructor(context: TestContext, ports: readonly number[]) {
    this.#context = context;
    this.#ports = ports;
    context.after(() => rmSync(this.#root, { recursive: true, force: true }));
  }

  static async create(context: TestContext): Promise<Trio> {
    return new Trio(context, await freePorts(ids.length));
  }

  directory(id: number): string {
    return join(this.#root, String(id));
  }

  async start(id: number, users: string): Promise<void> {
    const settings = {
      'node.id': String(id),
      'cluster.id': clusterId,
      'log.dirs': this.directory(id),
      'admin.port': '0',
      'controller.quorum.voters': ids.map((one) => `${one}@127.0.0.1:${this.#ports[one - 1]}`).join(','),
      'controller.quorum.election.timeout.ms': '300',
      'connection.failed.authentication.delay.ms': '0',
      listeners: `SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${this.#ports[id - 1]}`,
      'security.inter.broker.protocol': 'PLAINTEXT',
      'sasl.enabled.mechanisms': mechanism,
      'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required ${users};`,
    };
    this.running.set(id, await startSecured(this.#context, settings));
  }

  async stop(id: number): Promise<void> {
    await this.running.get(id)?.broker.close();
    this.running.delete(id);
  }

  connect(id: number, username: string, password: string): Promise<Cluster> {
    const bootstrapServers = this.running.get(id)?.bootstrapServers ?? '';
    return Cluster.connect({ bootstrapServers, sasl: { mechanism, username, password }, deadlineMs: 10_000 });
  }

  /** Lists the client ports and consoles of running brokers that accept the credentials. */
  async letInBy(username: string, password: string): Promise<string[]> {
    const doors = await Promise.all(
      Array.from(this.running, async ([id, { broker }]) => {
        const [atPort, atConsole] = await Promise.all([
          this.connect(id, username, password).then(
            (cluster) => cluster.close().then(() => true),
            (error: unknown) => assert.match(String(error), /Authentication failed/),
          ),
          consoleStatus(broker.adminPort, { user: username, password }),
        ]);
        assert.ok(atConsole === 200 || atConsole === 401, String(atConsole));
        return [...(atPort === true ? [`clients ${id}`] : []), ...(atConsole === 200 ? [`console ${id}`] : [])];
      }),
    );
    return doors.flat().toSorted();
  }

  /** Writes the first entry of the quorum's log to every node, as release 0.2.0 would have. */
  async writeOldMetadata(): Promise<void> {
    const levels = supportedFeatures
      .filter(({ maxSupportedVersion }) => maxSupportedVersion > 0)
      .map(({ name, maxSupportedVersion: max }): MetadataRecord => {
        return { type: 'featureLevel', name, featureLevel: name === jackdawVersionFeature ? 1 : max };
      });
    const id: MetadataRecord = { type: 'config', resourceType: 4, resourceName: '', name: 'cluster.id', value: clusterId };
    const entries = [{ kind: 'normal' as const, term: 1, index: 1, data: encodeRecordBatch([...levels, id]) }];
    for (const node of ids) {
      const directory = join(this.directory(node), 'raft');
      mkdirSync(directory, { recursive: true });
      const database = await openLevelDatabase(directory);
      const store = await RaftStore.open(database, new Prng(node));
      const nothing = { snapshot: null, softState: null, messages: [], messagesAfterPersist: [], voterChanges: [] };
      const hardState = { term: 1, vote: null, commitIndex: 1 };
      await store.persist({ ...nothing, hardState, entries, committedEntries: [], mustSync: true });
      await database.close();
    }
  }
}

async function consoleStatus(port: number, login: object): Promise<number> {
  const headers = { 'content-type': 'application/json', 'x-jackdaw-console': '1' };
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/session`, {
    method: 'POST',
    headers,
    body: JSON.stringify(login),
  });
  return response.status;
}

async function expectUser(cluster: Cluster, name: string): Promise<User> {
  const [user] = await listUsers(cluster, [name]);
  assert.ok(user !== undefined, `there is no user ${name}`);
  return user;
}

const doorsOf = (...running: readonly number[]): string[] =>
  ['clients', 'console'].flatMap((door) => running.map((id) => `${door} ${id}`));

test('of three configured passwords one is valid on all brokers, and none after a deletion', async (context) => {
  const trio = await Trio.create(context);
  const lineOf = (id: number): string => `username="admin" password="of-${id}"`;
  await Promise.all(ids.map((id) => trio.start(id, lineOf(id === 3 ? 1 : id))));
  await trio.stop(3);
  const doors = await Promise.all([1, 2].map((id) => trio.letInBy('admin', `of-${id}`)));
  const [valid] = [1, 2].filter((_, i) => (doors[i]?.length ?? 0) > 0);
  assert.deepEqual(doors.flat().toSorted(), doorsOf(1, 2), 'one password, at both brokers');

  const cluster = await trio.connect(1, 'admin', `of-${valid}`);
  assert.equal((await deleteUser(cluster, await expectUser(cluster, 'admin'))).error, undefined);
  await cluster.close();
  const expectClosed = async (): Promise<void> => {
    assert.deepEqual((await Promise.all(ids.map((id) => trio.letInBy('admin', `of-${id}`)))).flat(), []);
  };
  await expectClosed();
  await trio.start(3, lineOf(3));
  await expectClosed();
  for (const id of ids) {
    await trio.stop(id);
    await trio.start(id, lineOf(id));
    await expectClosed();
  }
  assert.equal(trio.running.get(1)?.lines('lists users that do not exist in the cluster').length, 1);
});

test('a changed password survives a restart of all brokers with the old JAAS config', async (context) => {
  const trio = await Trio.create(context);
  const line = 'username="admin" password="first" user_bob="his"';
  await Promise.all(ids.map((id) => trio.start(id, line)));
  const cluster = await trio.connect(1, 'admin', 'first');
  assert.deepEqual((await listUsers(cluster)).map(({ name }) => name).toSorted(), ['admin', 'bob']);
  await setPassword(cluster, 'admin', { password: 'second', mechanisms: [mechanism], iterations: 4_096 });
  await cluster.close();
  await Promise.all(ids.map((id) => trio.stop(id)));
  await Promise.all(ids.map((id) => trio.start(id, line)));
  await until('the warning is logged', () => trio.running.get(1)?.lines('configured password of admin differs').length === 1);
  assert.deepEqual(await trio.letInBy('admin', 'first'), []);
  assert.equal((await trio.letInBy('admin', 'second')).length, 6);
  assert.equal((await trio.letInBy('bob', 'his')).length, 6);
});

test('the configured users of a 0.2.0 cluster are imported when its level is raised automatically', async (context) => {
  const trio = await Trio.create(context);
  await trio.writeOldMetadata();
  const line = 'username="admin" password="first" user_bob="his"';
  await Promise.all(ids.map((id) => trio.start(id, line)));
  const cluster = await trio.connect(1, 'admin', 'first');
  assert.deepEqual((await listUsers(cluster)).map(({ name }) => name).toSorted(), ['admin', 'bob']);
  await cluster.close();
  assert.equal((await trio.letInBy('bob', 'his')).length, 6);
});
