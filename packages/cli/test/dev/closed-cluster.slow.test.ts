/**
 * Tests `jackdaw dev up --secure`: only the administrator has access, the `dev` commands survive a change of the
 * administrator's password, and `dev down --clean` deletes all secrets.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { withOwnLogin } from '../../src/dev/security.ts';
import { jackdaw } from '../jackdaw-process.ts';

interface Dev {
  readonly directory: string;
  readonly clients: string;
  readonly run: (words: string, input?: string) => Promise<string>;
}

/** Starts a secure single-broker cluster that is removed when the test ends. */
async function start(context: TestContext): Promise<Dev> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-closed-'));
  const clients = join(directory, 'security', 'client.properties');
  const run = async (words: string, input?: string): Promise<string> => {
    const place = words.startsWith('dev ') ? ['--data-dir', directory] : ['--command-config', clients];
    const { stdout, stderr, code } = await jackdaw([...words.split(' '), ...place], input === undefined ? {} : { input });
    return `${code} ${stdout}${stderr}`;
  };
  context.after(async () => {
    await run('dev down --clean -y');
    rmSync(directory, { recursive: true, force: true });
  });
  const [port, grpcPort, adminPort] = await freePorts(3);
  const ports = `--port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort}`;
  assert.match(await run(`dev up --secure -d -n 1 ${ports}`), /^0 /);
  return { directory, clients, run };
}

test('a new user is denied until the suggested acl command is run', async (context) => {
  const { directory, clients, run } = await start(context);
  const created = await run('user create alice --password-file -', 'hers');
  assert.match(created, /^0 .*alice +created\nalice has no permissions yet\. To let alice write to a topic: `[^`]+`\n$/s);
  assert.match(await run('topic create orders'), /^0 /);
  const asAlice = join(directory, 'alice.properties');
  const ofAdmin = readFileSync(clients, 'utf8');
  writeFileSync(asAlice, ofAdmin.replace(/username=.*;/, 'username="alice" password="hers";'));
  const produce = (): ReturnType<typeof jackdaw> =>
    jackdaw(['produce', 'orders', '--command-config', asAlice], { input: 'one\n' });
  assert.match((await produce()).stderr, /TOPIC_AUTHORIZATION_FAILED/);
  const words = /`[^`]*?jackdaw(?:\.js)? ([^`]+)`/.exec(created)?.[1]?.split(' ') ?? [];
  assert.deepEqual(words.slice(0, 3), ['acl', 'allow', 'alice']);
  assert.equal((await jackdaw(words)).code, 0, words.join(' '));
  assert.equal((await produce()).code, 0);
  assert.match(await run('user create admin --password x'), /DUPLICATE_RESOURCE/);
});

test('after the admin password changes, dev up, add and remove work and the stale login is reported', async (context) => {
  const { directory, clients, run } = await start(context);
  assert.match(await run('user password admin --password-file -', 'another'), /^0 /);
  assert.match(await run('dev down'), /^0 /);
  assert.match(
    await run('dev up -d --timeout 60s'),
    /^0 .*warning: the credentials in .*client\.properties are no longer valid/s,
  );
  assert.match(await run('dev add'), /^0 /);
  assert.match(await run('dev remove 2'), /^0 /);
  assert.match(await run('user list'), /^1 error: SASL_AUTHENTICATION_FAILED/);
  writeFileSync(clients, readFileSync(clients, 'utf8').replace(/password=".*";/, 'password="another";'));
  assert.match(await run('user list'), /^0 .*admin/s);
  const failedLogins = readFileSync(join(directory, 'broker-1.log'), 'utf8').match(/authentication failed for/g) ?? [];
  assert.ok(failedLogins.length <= 2, 'those of `dev up` and `user list`, and none of brokers');
});

test('dev down --clean removes keys and passwords, and reports files that it did not create', async (context) => {
  const { directory, run } = await start(context);
  const own = join(directory, 'security', 'own.txt');
  writeFileSync(own, 'mine');
  assert.match(await run('dev down --clean -y'), /kept unrelated files in .*security/);
  assert.deepEqual(readdirSync(join(directory, 'security')), ['own.txt']);
  const [port, grpcPort, adminPort] = await freePorts(3);
  assert.match(await run(`dev up --secure -d -n 1 --port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort}`), /^0 /);
  rmSync(own);
  assert.match(await run('dev down --clean -y'), /data removed/);
  assert.equal(existsSync(join(directory, 'security')), false);
});

test('user overrides of super.users and SASL mechanisms keep access for the dev commands', () => {
  assert.equal(withOwnLogin('super.users=User:root'), 'super.users=User:root;User:jackdaw-dev');
  assert.equal(withOwnLogin('super.users=User:jackdaw-dev; User:root'), 'super.users=User:jackdaw-dev; User:root');
  const mechanisms = 'listener.name.sasl_ssl.sasl.enabled.mechanisms';
  assert.equal(withOwnLogin(`${mechanisms}=SCRAM-SHA-256`), `${mechanisms}=SCRAM-SHA-256,PLAIN`);
  assert.equal(withOwnLogin('broker.rack=a=b'), 'broker.rack=a=b');
});
