/**
 * `jackdaw security init`: generates a certificate authority, broker certificates, an initial user, and matching broker and
 * client configs.
 */
import { isIPv6 } from 'node:net';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { randomClusterId } from '../../cluster-id.ts';
import { firstStepsLines } from '../../access/first-steps.ts';
import { shellQuote } from '../../invocation.ts';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { repeated, text } from '../../input/options.ts';
import {
  brokerSecurity,
  clientProperties,
  authorizerEntries,
  newAuthority,
  newCertificate,
  newLogin,
  type SecurityEntries,
} from '@jackdaw/client/security';
import { propertiesText, writeSecretFiles } from '../../security/secret-files.ts';

const kafkaPort = 9092;
const controllerPort = 9192;
/** The supported quorum sizes, largest first. Any further brokers are observers. */
const voterCounts = [5, 3, 1];

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('host', {
        ...repeated('A broker’s host name or IP address; repeat for each broker. Default this machine'),
        alias: 'H',
      })
      .option('dir', { ...text('dir', 'The output directory; default ./security'), alias: 'd' })
      .option('user', text('user', 'The name of the initial super user; default admin')),
  run: async (args, context) => {
    const hosts = args.host ?? [hostname()];
    expectHosts(hosts);
    const directory = resolve(args.dir ?? 'security');
    const authority = newAuthority(Date.now());
    const login = newLogin(args.user ?? 'admin');
    expectUserName(login.username);
    const bootstrap = hosts.map((host) => addressOf(host, kafkaPort)).join(',');
    const clusterId = randomClusterId();
    const files = new Map([
      ['ca.pem', authority.certificate],
      ['ca.key', authority.key],
      [
        'client.properties',
        propertiesText([`Authenticates as ${login.username}.`], clientProperties(bootstrap, authority.certificate, login)),
      ],
    ]);
    for (const [i, host] of hosts.entries()) {
      const own = newCertificate(authority, { name: host, hosts: [host, 'localhost', '127.0.0.1', '::1'], nowMs: Date.now() });
      const security = [...brokerSecurity(authority.certificate, own, login), ...authorizerEntries([login.username])];
      const entries = [...brokerClusterSettings(hosts, i, clusterId), ...security];
      files.set(`broker-${i + 1}.properties`, propertiesText([`Broker ${i + 1}, on ${host}.`], entries));
    }
    writeSecretFiles(directory, files);
    await context.out.sheet({
      data: { directory, files: [...files.keys()], user: login.username, bootstrapServers: bootstrap },
      name: directory,
      lines: () =>
        linesFor({ directory, hosts, user: login.username, command: (commandArgs) => context.out.command(commandArgs) }),
    });
  },
});

interface Written {
  readonly directory: string;
  readonly hosts: readonly string[];
  readonly user: string;
  readonly command: (commandArgs: string) => string;
}

function linesFor({ directory, hosts, user, command }: Written): string[] {
  const login = ` --command-config ${shellQuote(join(directory, 'client.properties'))}`;
  const configOf = (i: number): string => shellQuote(join(directory, `broker-${i + 1}.properties`));
  return [
    `wrote ${directory}; only you can read it`,
    '',
    ...hosts.map((host, i) => `  on ${host}: ${command(`server start -c ${configOf(i)}`)}`),
    `  then, from any machine: ${command(`topic list${login}`)}`,
    '',
    ...firstStepsLines(user, login, command),
    '',
    'Each broker needs only its own file. Store ca.key elsewhere: it can issue certificates that the cluster trusts.',
  ];
}

/**
 * Validates the user name. `super.users` is a semicolon-separated list, so a semicolon in the name would grant access to a
 * different user.
 */
function expectUserName(name: string): void {
  if (name !== '' && name.trim() === name && !name.includes(';')) return;
  throw new UsageError(
    `--user: "${name}" is not a valid user name`,
    'it must not contain semicolons, or leading or trailing spaces',
  );
}

function expectHosts(hosts: readonly string[]): void {
  const wrong = hosts.find((host) => !/^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/.test(host) && !isIPv6(host));
  if (wrong !== undefined) {
    throw new UsageError(
      `--host: "${wrong}" is not a valid host name or IP address`,
      `leave out the port. The brokers get ports ${kafkaPort} and ${controllerPort}, which you can change in the generated files`,
    );
  }
  const repeatedHost = hosts.find((host, i) => hosts.indexOf(host) !== i);
  if (repeatedHost === undefined) return;
  throw new UsageError(
    `--host: ${repeatedHost} is specified twice`,
    'to run several brokers on one machine, use `jackdaw dev up --secure`',
  );
}

function brokerClusterSettings(hosts: readonly string[], index: number, clusterId: string): SecurityEntries {
  const host = hosts[index] ?? '';
  const voters = voterCounts.find((count) => count <= hosts.length) ?? 1;
  return [
    ['node.id', String(index + 1)],
    ['cluster.id', clusterId],
    ['process.roles', index < voters ? 'broker,controller' : 'broker'],
    ['listeners', `SASL_SSL://:${kafkaPort},CONTROLLER://:${controllerPort}`],
    ['advertised.listeners', `SASL_SSL://${addressOf(host, kafkaPort)}`],
    [
      'controller.quorum.voters',
      hosts
        .slice(0, voters)
        .map((one, i) => `${i + 1}@${addressOf(one, controllerPort)}`)
        .join(','),
    ],
    ['jackdaw.audit.topic.enable', 'true'],
    ['log.dirs', `./data/broker-${index + 1}`],
  ];
}

function addressOf(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
