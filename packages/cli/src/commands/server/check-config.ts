/**
 * `jackdaw server check-config`: reports all errors and warnings in a broker config without starting the broker. It also asks
 * the broker's running cluster whether this release can join it.
 */
import { join, sep } from 'node:path';
import type { BrokerConfig, UpgradeCheck } from '@jackdaw/broker';
import { formatAddress } from '@jackdaw/client';
import { minJackdawLevel } from '@jackdaw/metadata';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand, type Command } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { loadServerConfig, serverOptions } from '../../server-config.ts';
import { brokersOption } from '../../server/broker-count.ts';
import { withoutLinks } from '../../server/known-volumes.ts';
import { planUnit, type PlannedBroker } from '../../server/unit-plan.ts';

type CloudStore = Exclude<BrokerConfig['store'], null | { kind: 'directory' }>;

const credentialNames: Readonly<Record<CloudStore['credentials']['kind'], string>> = {
  static: 'an access key',
  webIdentity: 'a web identity',
  container: "the container's credentials",
  instance: 'credentials from the instance metadata service',
  accountKey: 'an account key',
  sas: 'a SAS token',
  workloadIdentity: 'a workload identity',
  clientSecret: 'a client secret',
  googleKey: 'a JSON key',
  anonymous: 'no credentials',
};

export const command: Command = defineCommand({
  build: (yargs) =>
    serverOptions(yargs).option('brokers', { ...brokersOption, describe: 'Check and list this many brokers, or auto' }),
  run: async (args, context) => {
    const loaded = await loadServerConfig(args, context);
    expectSeparateStore(loaded.config);
    const plan = args.brokers === undefined && args.instance === undefined ? null : await planUnit(args, context, loaded);
    const { nodeId, logDirs, clusterId } = loaded.config;
    const warnings = [...loaded.warnings, ...(plan?.warnings ?? []).map((warning) => context.out.expandCommands(warning))];
    const brokers = plan?.brokers.map(summaryOf);
    const store = describeStore(loaded.config);
    const https = describeInheritedTls(loaded.config);
    const subject = brokers === undefined ? `broker ${nodeId}` : `${brokers.length} broker(s)`;
    const upgrade = await (await fromBroker('checkUpgrade'))(plan?.brokers[0]?.config ?? loaded.config);
    expectNoUpgradeStep(upgrade, loaded.config);
    const cluster = upgrade.kind === 'unknown' ? `not checked, because ${upgrade.reason}` : 'this release can join it';
    await context.out.sheet({
      data: { ok: true, nodeId, clusterId, logDirs, warnings, https, cluster, ...(brokers !== undefined && { brokers }) },
      name: String(nodeId),
      lines: (paint) => [
        ...warnings.map((warning) => `${paint('warn', 'warning:')} ${warning}`),
        ...https.map((line) => `https: ${line}`),
        ...(store === null ? [] : [`store: ${store}`]),
        ...(brokers ?? []).map(
          (one) =>
            `instance ${one.instance}: node.id ${one.nodeId ?? 'assigned at startup'}, ports ${one.ports.join(', ')}, ` +
            `data in ${one.logDirs.join(', ')}`,
        ),
        `cluster: ${cluster}`,
        `${paint('good', 'ok:')} ${subject} can start with this configuration`,
      ],
    });
  },
});

/** A broker still starts with such a store, and a restore still reads it, because its objects may be the only copy. */
function expectSeparateStore({ store, logDirs, metadataLogDir }: BrokerConfig): void {
  if (store?.kind !== 'directory') return;
  const prefixOf = (path: string): string => join(withoutLinks(path), sep);
  const parent = [...logDirs, metadataLogDir].find((directory) => prefixOf(store.path).startsWith(prefixOf(directory)));
  if (parent === undefined) return;
  const key = logDirs.includes(parent) ? 'log.dirs' : 'metadata.log.dir';
  throw new CommandError('CONFIG', `jackdaw.store.url=${store.path} is inside ${parent} (${key}), and would be lost with it`, {
    exitCode: exitCodes.usage,
    hint: 'stop the brokers, move the store out of that directory, ideally to another disk, and change jackdaw.store.url',
  });
}

function expectNoUpgradeStep(upgrade: UpgradeCheck, { listeners }: BrokerConfig): void {
  if (upgrade.kind === 'hasForeignData') {
    const hint = 'correct node.id, cluster.id or log.dirs, or use an empty directory for a new node';
    throw new CommandError('CONFIG', upgrade.reason, { exitCode: exitCodes.usage, hint });
  }
  if (upgrade.kind === 'needsBrokerLogin' || upgrade.kind === 'dropsSettings')
    throw new CommandError('CONFIG', upgrade.error.message, { exitCode: exitCodes.usage, hint: upgrade.error.remedy });
  if (upgrade.kind === 'needsRaise') {
    const problem = `the configuration is valid, but the running cluster is below jackdaw.version ${minJackdawLevel}`;
    const broker = listeners.find(({ advertised }) => advertised !== null)?.advertised ?? null;
    const command = `jackdaw cluster features upgrade -b ${broker === null ? 'BROKER' : formatAddress(broker)}`;
    throw new CommandError('EARLIER_RELEASE', problem, {
      hint: `run \`${command}\` before you replace a broker. It needs no restart, but rules out releases before 0.8.0`,
    });
  }
  if (upgrade.kind !== 'needsFullStop') return;
  const { nodeId, address } = upgrade.node;
  const problem = `the configuration is valid, but node ${nodeId} at ${address} runs a release before 0.8.0`;
  throw new CommandError('EARLIER_RELEASE', problem, {
    hint: 'stop all nodes before you start this release, or upgrade to 0.8.0 first (docs/operate/upgrades.md)',
  });
}

/** Names the HTTP ports that use TLS although no setting says so, because their clients need an https:// URL. */
function describeInheritedTls({ view, inheritedTls, consolePort }: BrokerConfig): string[] {
  return Array.from(inheritedTls, ([port, listener]) => {
    const also = port === 'admin' && consolePort !== null ? ` and jackdaw.console.port=${consolePort}` : '';
    const plain = port === 'admin' ? 'gets only health and metrics without names' : 'is rejected';
    return (
      `${port}.port=${view.number(`${port}.port`)}${also} will use TLS with the certificate of listener ${listener}, and plain ` +
      `HTTP ${plain}. Behind a proxy that terminates TLS, set ${port}.security.protocol=PLAINTEXT`
    );
  });
}

/** Shows what the settings resolve to, because the environment can supply the server and the credentials. */
function describeStore({ store, view }: BrokerConfig): string | null {
  if (store === null) return null;
  if (store.kind === 'directory') return store.path;
  return `${view.string('jackdaw.store.url')} at ${store.endpoint}, with ${credentialNames[store.credentials.kind]}`;
}

function summaryOf({ instance, nodeId, config }: PlannedBroker) {
  const { listeners, controllerListener, api, logDirs } = config;
  const ports = [...listeners, controllerListener, ...(api === null ? [] : [api])].map(({ port }) => port);
  return { instance, nodeId, ports, logDirs };
}
