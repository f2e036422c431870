/**
 * Tests a cluster created by `jackdaw security init` as an unauthenticated client, a new user and the administrator. Each one
 * tries the client, inter-broker and admin ports, and the results are compared with an expected transcript.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { brokerCommand, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

interface TestEndpoints {
  readonly directory: string;
  readonly clients: number;
  readonly brokers: number;
  readonly admin: number;
}

/** Starts one broker with the generated config, overriding only its ports and data directory. */
async function startCluster(context: TestContext): Promise<TestEndpoints> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-visitors-'));
  const [clients = 0, brokers = 0, admin = 0] = await freePorts(3);
  const written = await jackdaw(['security', 'init', '--host', 'localhost', '--dir', join(directory, 'security')]);
  assert.equal(written.code, 0, written.stderr);
  assert.match(
    written.stdout,
    /admin is a super user\. Other users have no permissions until you create ACLs:\n.* user create alice /,
  );
  const ports = {
    listeners: `SASL_SSL://localhost:${clients},CONTROLLER://localhost:${brokers}`,
    'advertised.listeners': `SASL_SSL://localhost:${clients}`,
    'controller.quorum.voters': `1@localhost:${brokers}`,
    'admin.port': String(admin),
    'log.dirs': join(directory, 'data'),
  };
  const settings = Object.entries(ports).map(([key, value]) => `${key}=${value}`);
  const file = join(directory, 'security', 'broker-1.properties');
  const broker = new TestProcess(brokerCommand({ args: ['-c', file], settings }));
  context.after(async () => {
    await broker.stop('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  });
  const isReady = (): Promise<boolean> =>
    fetch(`http://127.0.0.1:${admin}/health/ready`).then(
      ({ ok }) => ok,
      () => false,
    );
  await broker.whenReady(isReady);
  return { directory, clients, brokers, admin };
}

interface Visitor {
  readonly name: string;
  /** The client properties file. The unauthenticated client's file has invalid credentials. */
  readonly config: string;
  readonly password: string;
  /** A certificate signed by the cluster's CA, if the client has one. */
  readonly certificate: string | null;
}

/** Runs a command as the visitor and returns a short summary of its output, or its error code. */
async function atClientPort(
  { clients }: TestEndpoints,
  { config }: Visitor,
  { words, input = '' }: { readonly words: string; readonly input?: string },
): Promise<string> {
  const where = ['-b', `localhost:${clients}`, '--command-config', config, '--timeout', '10s'];
  const { code, stdout, stderr } = await jackdaw([...words.split(' '), ...where], { input });
  if (code !== 0) return /^error: (\w+)/m.exec(stderr)?.[1] ?? `exit code ${code}`;
  return (
    stdout
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.split(/ {2,}/)[0])
      .join(', ') || 'done'
  );
}

/** Calls the controller like a broker would, with the visitor's certificate if any, and returns the response message. */
function atBrokerPort({ directory, brokers }: TestEndpoints, { certificate }: Visitor): Promise<string> {
  const ca = readFileSync(join(directory, 'security', 'ca.pem'), 'utf8');
  const own = certificate === null ? {} : { key: certificate, cert: certificate };
  return new Promise((resolve) => {
    const session = connectHttp2(`https://localhost:${brokers}`, { ca, ...own });
    const finish = (text: string): void => {
      session.destroy();
      resolve(text);
    };
    // Depending on timing, the TLS rejection surfaces on either the session or the stream.
    const onRefused = (): void => finish('TLS rejects the connection');
    session.on('error', onRefused);
    const stream = session.request({
      ':method': 'POST',
      ':path': '/jackdaw.Controller/Link',
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const onHeaders = (headers: Readonly<Record<string, unknown>>): void => {
      if (headers['grpc-status'] !== undefined) finish(decodeURIComponent(String(headers['grpc-message'])));
    };
    stream.on('error', onRefused).on('response', onHeaders).on('trailers', onHeaders).resume();
    // Send an empty gRPC message, which gets a response if the peer is accepted.
    stream.write(Buffer.alloc(5));
  });
}

const pages = ['overview', 'brokers', 'topics', 'groups', 'users', 'acls', 'timeline', 'topics/orders/messages'] as const;

/**
 * Logs in to the console and fetches the metrics and each page. Returns each status and whether the response mentions the
 * topic.
 */
async function atConsole({ admin }: TestEndpoints, { name, password }: Visitor): Promise<string[]> {
  const api = `http://127.0.0.1:${admin}/api/v1`;
  const headers = { 'content-type': 'application/json', 'x-jackdaw-console': '1' };
  const body = JSON.stringify({ user: name, password });
  const login = await fetch(`${api}/session`, { method: 'POST', headers, body });
  const cookie = login.headers.get('set-cookie')?.split(';')[0] ?? '';
  const seen = [`login: ${login.status}`];
  for (const page of ['../../metrics', ...pages]) {
    const response = await fetch(`${api}/${page}`, { headers: { ...headers, cookie } });
    const text = await response.text();
    seen.push(
      `${page.replace('../../', '')}: ${response.status}${response.ok && text.includes('"orders"') ? ' with orders' : ''}`,
    );
  }
  return seen;
}

async function probeAccess(endpoints: TestEndpoints, visitor: Visitor): Promise<string[]> {
  const say = async (words: string, input = ''): Promise<string> =>
    `clients  ${words}: ${await atClientPort(endpoints, visitor, { words, input })}`;
  return [
    await say('topic list'),
    await say('topic create own'),
    await say('produce orders', 'x\n'),
    await say('consume orders --from-beginning --exit'),
    await say('user list'),
    await say('user password admin --password-file -', visitor.password),
    await say('acl allow alice all --cluster'),
    await say('topic config set orders retention.ms=1000 -y'),
    `brokers  ${await atBrokerPort(endpoints, visitor)}`,
    ...(await atConsole(endpoints, visitor)).map((line) => `console  ${line}`),
  ];
}

test('unauthenticated clients are rejected, a new user has no access, and the admin has full access', async (context) => {
  const endpoints = await startCluster(context);
  const security = join(endpoints.directory, 'security');
  const client = join(security, 'client.properties');
  const ofAdmin = readFileSync(client, 'utf8');
  const loginOf = (name: string, password: string): string => {
    const file = join(endpoints.directory, `${name}.properties`);
    writeFileSync(file, ofAdmin.replace(/username=.*;/, `username="${name}" password="${password}";`));
    return file;
  };
  const admin: Visitor = {
    name: 'admin',
    config: client,
    password: /password="(.*?)"/.exec(ofAdmin)?.[1] ?? '',
    certificate: null,
  };
  assert.equal(await atClientPort(endpoints, admin, { words: 'topic create orders' }), 'orders');
  assert.equal(await atClientPort(endpoints, admin, { words: 'user create alice --password-file -', input: 'hers' }), 'alice');
  assert.equal((await jackdaw(['security', 'issue', 'alice', '--dir', security])).code, 0);
  assert.ok(existsSync(join(security, 'alice.pem')));
  const alice = {
    name: 'alice',
    password: 'hers',
    config: loginOf('alice', 'hers'),
    certificate: readFileSync(join(security, 'alice.pem'), 'utf8'),
  };
  const outsider = { name: 'stranger', password: 'guess', config: loginOf('stranger', 'guess'), certificate: null };
  for (const [visitor, expected] of [
    [outsider, expectedForUnauthenticated],
    [alice, expectedForNewUser],
    [admin, expectedForAdministrator],
  ] as const) {
    const seen = await probeAccess(endpoints, visitor);
    for (const line of seen) context.diagnostic(`${visitor.name}  ${line}`);
    assert.deepEqual(seen, expected, visitor.name);
  }
});

const expectedForUnauthenticated: readonly string[] = [
  'clients  topic list: SASL_AUTHENTICATION_FAILED',
  'clients  topic create own: SASL_AUTHENTICATION_FAILED',
  'clients  produce orders: SASL_AUTHENTICATION_FAILED',
  'clients  consume orders --from-beginning --exit: SASL_AUTHENTICATION_FAILED',
  'clients  user list: SASL_AUTHENTICATION_FAILED',
  'clients  user password admin --password-file -: SASL_AUTHENTICATION_FAILED',
  'clients  acl allow alice all --cluster: SASL_AUTHENTICATION_FAILED',
  'clients  topic config set orders retention.ms=1000 -y: SASL_AUTHENTICATION_FAILED',
  'brokers  TLS rejects the connection',
  'console  login: 401',
  'console  metrics: 200 with orders',
  'console  overview: 401',
  'console  brokers: 401',
  'console  topics: 401',
  'console  groups: 401',
  'console  users: 401',
  'console  acls: 401',
  'console  timeline: 401',
  'console  topics/orders/messages: 401',
];

const expectedForNewUser: readonly string[] = [
  'clients  topic list: done',
  'clients  topic create own: TOPIC_AUTHORIZATION_FAILED',
  'clients  produce orders: TOPIC_AUTHORIZATION_FAILED',
  'clients  consume orders --from-beginning --exit: TOPIC_AUTHORIZATION_FAILED',
  'clients  user list: CLUSTER_AUTHORIZATION_FAILED',
  'clients  user password admin --password-file -: CLUSTER_AUTHORIZATION_FAILED',
  'clients  acl allow alice all --cluster: CLUSTER_AUTHORIZATION_FAILED',
  'clients  topic config set orders retention.ms=1000 -y: TOPIC_AUTHORIZATION_FAILED',
  // Her certificate is signed by the brokers' CA, but lacks serverAuth.
  'brokers  TLS rejects the connection',
  'console  login: 200',
  'console  metrics: 200 with orders',
  'console  overview: 403',
  'console  brokers: 403',
  'console  topics: 200',
  'console  groups: 200',
  'console  users: 403',
  'console  acls: 403',
  'console  timeline: 403',
  'console  topics/orders/messages: 404',
];

const expectedForAdministrator: readonly string[] = [
  'clients  topic list: orders',
  'clients  topic create own: own',
  'clients  produce orders: done',
  'clients  consume orders --from-beginning --exit: done',
  'clients  user list: admin, alice',
  'clients  user password admin --password-file -: admin',
  'clients  acl allow alice all --cluster: User:alice all cluster',
  'clients  topic config set orders retention.ms=1000 -y: orders',
  'brokers  TLS rejects the connection',
  'console  login: 200',
  'console  metrics: 200 with orders',
  'console  overview: 200',
  'console  brokers: 200',
  'console  topics: 200 with orders',
  'console  groups: 200',
  'console  users: 200',
  'console  acls: 200',
  'console  timeline: 200',
  'console  topics/orders/messages: 200',
];
