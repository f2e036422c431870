/**
 * A secured cluster with two tenants, red and blue. Each has all permissions on the topics and groups with its own prefix. The
 * user ops may only describe and alter the cluster's configs.
 */
import assert from 'node:assert/strict';
import {
  alterConfigs,
  apis,
  Cluster,
  createAcls,
  createTopics,
  deleteAcls,
  Producer,
  setPassword,
  type Acl,
  type ConfigResource,
} from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/broker';
import { errorName } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { HttpClient, type Reply } from '../gateway/http-client.ts';

export type Configs = Readonly<Record<string, string>>;

export class User {
  readonly name: string;
  readonly kafka: Cluster;
  readonly http: HttpClient;
  readonly console: ApiClient;

  constructor(name: string, clients: Pick<User, 'kafka' | 'http' | 'console'>) {
    this.name = name;
    this.kafka = clients.kafka;
    this.http = clients.http;
    this.console = clients.console;
  }

  /** Creates a topic and returns the name of the error code. */
  async createTopic(name: string, configs: Configs = {}, validateOnly = false): Promise<string> {
    const topic = { name, partitions: 1, configs: new Map(Object.entries(configs)) };
    const [outcome] = await createTopics(this.kafka, [topic], { validateOnly });
    return outcome?.error?.codeName ?? 'NONE';
  }

  /** IncrementalAlterConfigs; null deletes a config. Returns the name of the error code. */
  async alter(resource: ConfigResource, configs: Readonly<Record<string, string | null>>): Promise<string> {
    const changes = Object.entries(configs).map(([key, value]) => {
      return { key, value, operation: value === null ? ('delete' as const) : ('set' as const) };
    });
    return (await alterConfigs(this.kafka, resource, changes)).error?.codeName ?? 'NONE';
  }

  /** AlterConfigs, which replaces all configs of a topic (2) or a mirror (64). Returns the name of the error code. */
  async replace(resourceType: 2 | 64, resourceName: string, configs: Configs): Promise<string> {
    const resource = { resourceType, resourceName, configs: Object.entries(configs).map(([name, value]) => ({ name, value })) };
    const { responses } = await this.kafka.callAny(apis.alterConfigs, { resources: [resource], validateOnly: false });
    return errorName(responses[0]?.errorCode ?? -1);
  }

  async produce(topic: string, value: string | Uint8Array, headers: Configs = {}): Promise<void> {
    const producer = new Producer(this.kafka);
    try {
      await producer.send({ topic, value, headers: Object.entries(headers).map(([key, text]) => ({ key, value: text })) });
    } finally {
      await producer.close();
    }
  }

  /** Sends a JSON request to the schema registry or the gateway. */
  send(method: string, path: string, body?: unknown): Promise<Reply> {
    return this.http.request(method, path, body === undefined ? {} : { body: JSON.stringify(body), type: 'application/json' });
  }

  /** Registers a schema and returns its id and GUID. */
  async register(subject: string, schema: unknown, more: object = {}): Promise<{ id: number; guid: string }> {
    const { status, text, json } = await this.send('POST', `/subjects/${subject}/versions`, {
      schema: JSON.stringify(schema),
      ...more,
    });
    assert.equal(status, 200, text);
    return json as { id: number; guid: string };
  }
}

export interface Tenants {
  readonly cluster: TestCluster;
  readonly admin: User;
  readonly ops: User;
  readonly red: User;
  readonly blue: User;
  /** `grant` and `revoke` resolve once every broker has applied the change. */
  readonly grant: (...acls: readonly Acl[]) => Promise<void>;
  readonly revoke: (...acls: readonly Acl[]) => Promise<void>;
  /** Resolves when every broker has applied all earlier metadata changes. */
  readonly settle: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** `resource` is `TYPE:name`, or `TYPE:prefix*`. */
export function allow(user: string, operation: Acl['operation'], resource: `${Acl['resourceType']}:${string}`): Acl {
  const [resourceType, name] = resource.split(':') as [Acl['resourceType'], string];
  const patternType = name.endsWith('*') ? 'PREFIXED' : 'LITERAL';
  const resourceName = name.replace(/\*$/, '');
  return { principal: `User:${user}`, host: '*', permission: 'ALLOW', operation, resourceType, resourceName, patternType };
}

export function passwordOf(user: string): string {
  return `canary-password-of-${user}`;
}

export async function startTenants(brokers: 1 | 3, config: Configs = {}): Promise<Tenants> {
  const ports = { 'admin.port': 0, 'schema.registry.port': 0 };
  const cluster = await startCluster({
    brokers,
    secure: true,
    config: { ...ports, 'authorizer.class.name': 'StandardAuthorizer', ...config },
  });
  const client = await cluster.client();
  let markers = 0;
  const settle = (): Promise<void> => applied(cluster, allow('marker', 'DESCRIBE', `GROUP:marker-${markers++}`));
  const grant = async (...acls: readonly Acl[]): Promise<void> => {
    for (const { error } of await createAcls(client, acls)) assert.equal(error, undefined);
    await settle();
  };
  const revoke = async (...acls: readonly Acl[]): Promise<void> => {
    assert.equal((await deleteAcls(client, acls)).length, acls.length);
    await settle();
  };
  for (const name of ['ops', 'red', 'blue']) {
    await setPassword(client, name, { password: passwordOf(name), mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  }
  await grant(
    ...['red', 'blue'].flatMap((name) => [
      allow(name, 'ALL', `TOPIC:${name}.*`),
      allow(name, 'ALL', `TOPIC:dlq.${name}.*`),
      allow(name, 'ALL', `GROUP:${name}.*`),
    ]),
    allow('ops', 'ALTER_CONFIGS', 'CLUSTER:kafka-cluster'),
  );
  const [admin, ops, red, blue] = await Promise.all([
    logIn(cluster, 'admin'),
    logIn(cluster, 'ops'),
    logIn(cluster, 'red'),
    logIn(cluster, 'blue'),
  ]);
  const stop = async (): Promise<void> => {
    await Promise.all([admin, ops, red, blue].map(({ kafka }) => kafka.close()));
    await cluster.stop();
  };
  return { cluster, admin, ops, red, blue, grant, revoke, settle, stop };
}

async function logIn(cluster: TestCluster, username: string): Promise<User> {
  const { login, bootstrapServers } = cluster;
  assert.ok(login !== null);
  const password = username === login.username ? login.password : passwordOf(username);
  const kafka = await Cluster.connect({
    bootstrapServers,
    codecs: nodeCodecs,
    tls: { ca: login.ca },
    sasl: { mechanism: login.mechanism, username, password },
  });
  const consoleClient = ApiClient.of(cluster);
  assert.equal(await consoleClient.logIn(username, password), 200);
  return new User(username, { kafka, http: HttpClient.of(cluster, 1, `${username}:${password}`), console: consoleClient });
}

/** Creates an ACL, and waits until every broker lists it. Metadata is applied in order. */
async function applied(cluster: TestCluster, marker: Acl): Promise<void> {
  const client = await cluster.client();
  await createAcls(client, [marker]);
  const any = {
    resourceTypeFilter: 1,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  for (const { id } of cluster.brokers) {
    await cluster.waitFor(`broker ${id} has the metadata`, async () => {
      const { resources } = await client.callNode(id, apis.describeAcls, { ...any, resourceNameFilter: marker.resourceName });
      return resources.length > 0;
    });
  }
}

/** Tests for rows of the privilege table in docs/reference/acls.md. A key is the first cell of a row. */
export type Rows = Readonly<Record<string, (tenants: Tenants) => Promise<void>>>;
