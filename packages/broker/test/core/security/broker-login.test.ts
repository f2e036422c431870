/** Tests that the controller listener gives no more access than the client listeners do. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { makeDirectory, removeDirectory, until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { loadConfig, type LoadedConfig } from '../../../src/load-config.ts';
import { checkUpgrade } from '../../../src/node/upgrade-check.ts';
import { launchSecured, reachableHost, startSecured, tlsSettings } from './secured-brokers.ts';

type Settings = Record<string, string>;

const users = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret";';
const sasl = {
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,CLIENT:SASL_PLAINTEXT,OPEN:PLAINTEXT,TLS:SSL',
  'listener.name.client.plain.sasl.jaas.config': users,
};
const authorizer = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:admin' };
const trusted = { 'jackdaw.inter.broker.network.trusted': 'true' };
const threeNodes = { 'node.id': '1', 'controller.quorum.voters': '1@a:9093,2@b:9093,3@c:9093' };
const problem = /could join as a broker without a login/;

function load(settings: Settings): LoadedConfig {
  const sets = Object.entries(settings).map(([key, value]) => `${key}=${value}`);
  return loadConfig({ env: { EMPTY: '' }, hostname: 'a', sets });
}

function outcomeOf(settings: Settings): 'starts' | 'starts alone' | 'rejected' {
  const loaded = load({ ...sasl, ...settings });
  if (loaded.ok) return loaded.warnings.some((warning) => problem.test(warning)) ? 'starts alone' : 'starts';
  assert.match(loaded.errors.join('\n'), problem);
  return 'rejected';
}

test('brokers must authenticate to each other unless a client listener gives the same access without a login', () => {
  const listeners = (clients: string): Settings => ({ ...threeNodes, listeners: `${clients},CONTROLLER://:9093` });
  const [secured, open, both] = [listeners('CLIENT://:1'), listeners('OPEN://:2'), listeners('CLIENT://:1,OPEN://:2')];
  const tls = { ...tlsSettings(), ...listeners('TLS://:3') };
  const controller = { ...threeNodes, 'process.roles': 'controller', listeners: 'CONTROLLER://:9093' };
  const anonymousIsSuper = { ...authorizer, 'super.users': 'User:admin;User:ANONYMOUS' };
  const cases: Readonly<Record<'starts' | 'rejected', Record<string, Settings>>> = {
    starts: {
      'no security': open,
      'an open listener beside a secured one': both,
      'TLS without client certificates': tls,
      'anonymous clients are super users': { ...both, ...anonymousIsSuper },
      'a trusted network': { ...secured, ...trusted },
      'a controller listener on loopback': { ...secured, listeners: 'CLIENT://:1,CONTROLLER://127.0.0.1:9093' },
      'a controller without an authorizer': controller,
    },
    rejected: {
      SASL: secured,
      'client certificates': { ...tls, 'ssl.client.auth': 'required' },
      'an authorizer': { ...open, ...authorizer },
      'an authorizer that protects only some resources': { ...open, ...authorizer, 'allow.everyone.if.no.acl.found': 'true' },
      'an open listener on loopback only': listeners('CLIENT://:1,OPEN://localhost:2'),
      'a super user ANONYMOUS that no client can be': { ...secured, ...anonymousIsSuper },
      "Kafka's key for plaintext links": { ...secured, 'security.inter.broker.protocol': 'PLAINTEXT' },
      'the key for migrations alone': { ...secured, 'jackdaw.plaintext.brokers.allowed': 'true' },
      'a controller with an authorizer': { ...controller, ...authorizer },
      'a broker without the controller role': { ...secured, 'process.roles': 'broker', 'node.id': '4' },
    },
  };
  for (const [expected, byName] of Object.entries(cases)) {
    for (const [name, settings] of Object.entries(byName)) assert.equal(outcomeOf(settings), expected, name);
  }
});

test('each way to configure a lone broker still starts', () => {
  const lone = { 'node.id': '1', listeners: 'CLIENT://:9092,CONTROLLER://:9093' };
  assert.equal(outcomeOf(lone), 'starts alone');
  assert.equal(outcomeOf({ ...lone, 'controller.quorum.voters': '1@kafka:9093' }), 'starts alone');
  assert.equal(outcomeOf({ ...lone, 'controller.quorum.bootstrap.servers': 'kafka:9093' }), 'starts alone');
  assert.equal(outcomeOf({ ...lone, 'controller.quorum.bootstrap.servers': 'b:9093,c:9093' }), 'rejected');
});

test('the lines in the error secure the links, without the credentials of a client listener', () => {
  for (const mechanism of [{}, { 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512' }]) {
    const settings = { ...sasl, ...threeNodes, ...mechanism, listeners: 'CLIENT://:9092,CONTROLLER://:9093' };
    const rejected = load(settings);
    assert.ok(!rejected.ok);
    const error = rejected.errors.join('\n');
    assert.match(error, /two rolling restarts.*jackdaw\.plaintext\.brokers\.allowed=true.*network\.trusted=true/);
    const [, map = '', key = '', login = ''] =
      /set listener\.security\.protocol\.map=(\S+) and ([\w.-]+)=([^;]+;)/.exec(error) ?? [];
    assert.ok(!load({ ...settings, 'listener.security.protocol.map': map }).ok);
    const pasted = load({ ...settings, 'listener.security.protocol.map': map, [key]: login });
    assert.match(pasted.ok ? '' : pasted.errors.join(), /password of "broker" is the placeholder/);
    const fixed = load({ ...settings, 'listener.security.protocol.map': map, [key]: login.replace(/<.*>/, 'k3Jx9') });
    assert.equal(fixed.ok ? fixed.config.linkProtection : fixed.errors.join(), 'login');
  }
});

test('an empty inter-broker password is rejected, unless the network is trusted', () => {
  for (const password of ['', ' ', '${env:EMPTY}']) {
    const settings = {
      ...sasl,
      ...threeNodes,
      listeners: 'CLIENT://:9092,CONTROLLER://:9093',
      'listener.security.protocol.map': 'CONTROLLER:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT',
      'listener.name.controller.plain.sasl.jaas.config': users.replace(/user_.*/, `username="broker" password="${password}";`),
    };
    const loaded = load(settings);
    assert.match(loaded.ok ? '' : loaded.errors.join(), /inter-broker password of "broker" is empty/);
    assert.ok(load({ ...settings, ...trusted }).ok);
  }
});

test('a configured SCRAM user cannot have an empty password', () => {
  for (const user of ['user_admin=""', 'username="admin" password="${env:EMPTY}"']) {
    const module = 'org.apache.kafka.common.security.scram.ScramLoginModule';
    const loaded = load({
      ...sasl,
      listeners: 'CLIENT://:9092,CONTROLLER://127.0.0.1:9093',
      'listener.name.client.scram-sha-512.sasl.jaas.config': `${module} required ${user};`,
    });
    assert.match(loaded.ok ? '' : loaded.errors.join(), /the password of "admin" is empty/);
  }
});

/** Returns the settings of a node whose controller listener is at `host`, and whose data outlives it. */
function nodeSettings(context: TestContext, id: number, host: string, port: number, client: string | null): Settings {
  const directory = makeDirectory('broker-login');
  context.after(() => removeDirectory(directory));
  const listeners = [...(client === null ? [] : [`${client}://127.0.0.1:0`]), `CONTROLLER://${host}:${port}`];
  return { ...sasl, 'node.id': String(id), 'log.dirs': directory, listeners: listeners.join(',') };
}

test('a lone broker that requires a login admits no other node', async (context) => {
  const [port = 0] = await freePorts(1);
  const lone = await startSecured(context, nodeSettings(context, 1, reachableHost, port, 'CLIENT'));
  const other = await launchSecured(context, {
    ...nodeSettings(context, 2, '127.0.0.1', 0, 'OPEN'),
    'controller.quorum.bootstrap.servers': `127.0.0.1:${port}`,
  });
  await until('the rejection in the log', () => lone.lines('rejected another node').length > 0);
  assert.match(lone.lines('rejected another node').join(), /CONTROLLER:SASL_PLAINTEXT/);
  await other.broker.kill();
  await assert.rejects(other.broker.whenReady);
  await lone.broker.kill();
});

test('the first broker of a grown cluster does not start, which the upgrade check predicts', async (context) => {
  const [port = 0] = await freePorts(1);
  const settings = nodeSettings(context, 1, reachableHost, port, 'CLIENT');
  const first = await startSecured(context, { ...settings, ...trusted });
  const loaded = load(settings);
  assert.ok(loaded.ok);
  assert.equal((await checkUpgrade(loaded.config)).kind, 'canJoin');
  const second = await startSecured(context, {
    ...nodeSettings(context, 2, '127.0.0.1', 0, 'CLIENT'),
    'controller.quorum.bootstrap.servers': `127.0.0.1:${port}`,
  });
  assert.equal((await checkUpgrade(loaded.config)).kind, 'needsBrokerLogin');
  await second.broker.kill();
  await first.broker.kill();
  await assert.rejects(startSecured(context, settings), { name: 'OpenControllerListenerError', message: /other nodes are: 2$/ });
});

test('a controller-only node enforces what its brokers require', async (context) => {
  const [port = 0] = await freePorts(1);
  const quorum = { 'controller.quorum.voters': `1@127.0.0.1:${port}` };
  const open = { ...nodeSettings(context, 1, reachableHost, port, null), ...quorum, 'process.roles': 'controller' };
  const controller = await launchSecured(context, open);
  const broker = await launchSecured(context, {
    ...nodeSettings(context, 2, '127.0.0.1', 0, 'CLIENT'),
    ...quorum,
    'process.roles': 'broker',
  });
  await until('the rejected registration', () => broker.lines('bind that listener of the controllers').length > 0);
  await controller.broker.kill();
  const local = await launchSecured(context, { ...open, listeners: `CONTROLLER://127.0.0.1:${port}` });
  await broker.broker.whenReady;
  await broker.broker.kill();
  await local.broker.kill();
  await assert.rejects(launchSecured(context, open), { name: 'OpenControllerListenerError' });
});
