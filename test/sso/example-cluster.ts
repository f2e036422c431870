/** Brokers and a CLI profile that are configured from the manual's example, with a load balancer that has no affinity. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { newAuthority, newCertificate } from '@jackdaw/client/security';
import { jackdawBin, makeDirectory, TestProcess } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { root } from '../docs/manual.ts';

export interface ProviderAddress {
  readonly url: string;
  readonly caFile: string;
}

export interface ExampleOptions {
  readonly provider: ProviderAddress;
  readonly clientSecret: string;
  readonly balancerPort: number;
  readonly brokers: number;
  /** Properties for the brokers and the CLI's profile, which replace the example's. */
  readonly overrides?: readonly [broker: string, profile: string];
}

export interface ExampleCluster {
  readonly cluster: TestCluster;
  /** The directory of the CLI's tokens. */
  readonly logins: string;
  /** Starts the CLI with the profile `acme`, or with `admin` for the super user. */
  readonly jackdaw: (command: string, profile?: string) => TestProcess;
  readonly stop: () => Promise<void>;
}

/** Browsers resolve this name to the loopback interface, but treat it as another site than the provider's 127.0.0.1. */
export function consoleUrlOf(balancerPort: number): string {
  return `http://console.localhost:${balancerPort}/`;
}

/** Issues a certificate from a private CA that is not the cluster's. */
export function providerCertificate(): Readonly<Record<'caFile' | 'certificateFile' | 'keyFile', string>> {
  const [directory, nowMs] = [makeDirectory('provider'), Date.now()];
  const authority = newAuthority(nowMs);
  const { certificate, key } = newCertificate(authority, { name: 'provider', hosts: ['127.0.0.1'], nowMs });
  return {
    caFile: writeIn(directory, 'ca.pem', authority.certificate),
    certificateFile: writeIn(directory, 'certificate.pem', certificate),
    keyFile: writeIn(directory, 'key.pem', key),
  };
}

/** Returns the two blocks of properties under a heading of the manual, with the provider's address replaced. */
export function recipeOf(heading: string, provider: ProviderAddress): [broker: string, profile: string] {
  const manual = readManual().replaceAll(/((?:issuer|\.url)=)https:\/\/(?!console\.)[^/\s]+/g, `$1${provider.url}`);
  const start = manual.indexOf(`# ${heading}\n`);
  assert.ok(start >= 0, `the manual has no heading ${heading}`);
  const [broker = '', profile = ''] = Array.from(
    manual.slice(start).matchAll(/```properties\n([^`]*)```/g),
    ([, block]) => block,
  );
  return [broker, profile];
}

function readManual(): string {
  return readFileSync(`${root}docs/operate/single-sign-on.md`, 'utf8');
}

function entriesOf(properties: string): Record<string, string> {
  return Object.fromEntries(Array.from(properties.matchAll(/^ *([\w.]+)=(.*)$/gm), ([, key = '', value = '']) => [key, value]));
}

/** The groups `/payments` and `/people` may use the topics that begin with their names. */
export async function startExample({
  provider,
  clientSecret,
  balancerPort,
  brokers,
  overrides,
}: ExampleOptions): Promise<ExampleCluster> {
  const [ofBroker = '', ofProfile = ''] = recipeOf('Set it up with Keycloak', provider).map((block, i) =>
    `${block}\n${overrides?.[i] ?? ''}`
      .replace('/etc/ssl/acme.pem', provider.caFile)
      .replace('https://console.example/', consoleUrlOf(balancerPort))
      .replace(/\$\{env:CONSOLE_SECRET\}/, clientSecret),
  );
  const cluster = await startCluster({
    brokers,
    secure: true,
    topics: ['payments-new', 'payments-old', 'people-salaries'],
    config: {
      ...entriesOf(ofBroker),
      'admin.port': 0,
      'schema.registry.port': 0,
      'authorizer.class.name': 'StandardAuthorizer',
      'jackdaw.audit.topic.enable': true,
      'connection.failed.authentication.delay.ms': 0,
    },
  });

  const home = makeDirectory('sso');
  const profiles = join(home, 'jackdaw');
  const { ca, properties } = cluster.login ?? assert.fail('the cluster is secured');
  mkdirSync(profiles);
  const profile = ofProfile.replace('kafka1.example:9092', cluster.bootstrapServers);
  writeIn(profiles, 'acme.properties', profile.replace('/etc/jackdaw/ca.pem', writeIn(home, 'ca.pem', ca)));
  const ofAdmin = Object.entries(properties).map(([key, value]) => `${key}=${value.replaceAll('\n', '\\n')}`);
  writeIn(profiles, 'admin.properties', ofAdmin.join('\n'));
  const env = { ...process.env, XDG_CONFIG_HOME: home, BROWSER: join(home, 'no-browser') };
  const jackdaw = (command: string, name = 'acme'): TestProcess =>
    new TestProcess(
      { file: process.execPath, args: [jackdawBin, ...command.split(' '), '--profile', name], env },
      { name: command },
    );
  const grant = /^ *jackdaw (acl allow Group:.*)$/m.exec(readManual())?.[1] ?? assert.fail('the example grants no access');
  for (const team of ['payments', 'people'])
    await outputOf(jackdaw(grant.replaceAll("'", '').replaceAll('payments', team), 'admin'));

  const balancer = newBalancer(cluster).listen(balancerPort, '127.0.0.1');
  await once(balancer, 'listening');
  return {
    cluster,
    logins: join(profiles, 'logins'),
    jackdaw,
    stop: async () => {
      balancer.close().closeAllConnections();
      await cluster.stop();
    },
  };
}

/** Waits until `jackdaw login` has printed the provider's page. */
export async function loginUrlOf(login: TestProcess): Promise<string> {
  const url = (): string => /^(https:\S+)\n/m.exec(login.stderr)?.[1] ?? '';
  await login.whenReady(() => url() !== '');
  return url();
}

/** Returns the standard output of a command that must succeed. */
export async function outputOf(command: TestProcess): Promise<string> {
  assert.equal((await command.whenEnded(120_000)).code, 0, command.output);
  return command.stdout;
}

/** Sends each request to the next running broker. */
function newBalancer(cluster: TestCluster): Server {
  let requests = 0;
  return createServer((incoming, outgoing) => {
    const ports = cluster.brokers.flatMap(({ broker }) => broker?.adminPort ?? []);
    const port = ports[requests++ % ports.length] ?? assert.fail('no broker is running');
    const { method, url: path, headers } = incoming;
    const forwarded = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (response) => {
      pipeline(response, outgoing.writeHead(response.statusCode ?? 502, response.headers)).catch(() => response.destroy());
    });
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()));
  });
}

function writeIn(directory: string, name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name).replaceAll('\\', '/');
}
