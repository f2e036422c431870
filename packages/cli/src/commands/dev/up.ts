/**
 * `jackdaw dev up`: starts the brokers, waits until they serve clients, and runs until Ctrl-C or `dev down`. With --detach,
 * exits and leaves them running.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { dataDirectoryMode, errorMessageOf } from '@jackdaw/base';
import { updateFeatures } from '@jackdaw/client';
import { authorizerEntries } from '@jackdaw/client/security';
import { firstStepsLines } from '../../access/first-steps.ts';
import type { DevState } from '../../dev/state-format.ts';
import { shellQuote } from '../../invocation.ts';
import { defineCommand, type Context } from '../../command.ts';
import { isLoginValid, withCluster } from '../../dev/connection.ts';
import { adminAddress, registryAddress } from '../../dev/console-address.ts';
import { spawnOptionsOf } from '../../dev/broker-environment.ts';
import { spawnBroker, stopBroker, type SpawnOptions } from '../../dev/broker-process.ts';
import { choosePorts, expectPortsFree, renewRegistryPorts } from '../../dev/ports.ts';
import { signalProcess, stateOf } from '../../dev/process-identity.ts';
import { waitUntilServing } from '../../dev/readiness.ts';
import { administrator, hasAuthorizer, prepareSecurity, securityFile } from '../../dev/security.ts';
import {
  bootstrapOf,
  changeState,
  devDirectory,
  originalOf,
  brokerPaths,
  readState,
  updateBroker,
  writeState,
} from '../../dev/state.ts';
import { expectNoCopyRunning } from '../../dev/copied-cluster.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { findRaisableFeatures } from '../../feature-levels.ts';
import { flag, integer, repeated, text } from '../../input/options.ts';
import { withProgress } from '../../output/progress.ts';
import { statusSheet } from './status.ts';

export const maxBrokers = 50;
const defaultBrokers = 3;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('brokers', { ...integer('brokers', 'The number of brokers; default 3', { min: 1, max: maxBrokers }), alias: 'n' })
      .option(
        'port',
        integer('port', "The first broker's Kafka port; the others use the next ports. Default 9092", { min: 1, max: 65_535 }),
      )
      .option(
        'grpc-port',
        integer('grpc-port', 'gRPC port of the first broker; default the Kafka port + 100', { min: 1, max: 65_535 }),
      )
      .option('admin-port', integer('admin-port', 'Admin port of the first broker; default 9644', { min: 1, max: 65_535 }))
      .option(
        'registry-port',
        integer('registry-port', "The first broker's schema registry port; default 8081, or any free port if --port is set", {
          min: 1,
          max: 65_535,
        }),
      )
      .option('data-dir', text('data-dir', "The directory for the cluster's data and logs"))
      .option('set', repeated('A config for all brokers, as key=value; {id} is replaced by the broker id'))
      .option('secure', flag('Enable TLS, SCRAM authentication and ACLs'))
      .option('tiered', flag('Enable tiered storage, with a store in the data directory'))
      .option('detach', { ...flag('Run the brokers in the background'), alias: 'd' }),
  run: async (args, context) => {
    const directory = devDirectory(args['data-dir'], context.env);
    const prepared = await prepare(directory, {
      count: args.brokers,
      kafkaPort: args.port,
      grpcPort: args['grpc-port'],
      adminPort: args['admin-port'] ?? adminPortIn(args.set ?? []),
      registryPort: args['registry-port'],
      sets: args.set ?? [],
    });
    for (const broker of prepared.brokers)
      await expectPortsFree(broker, prepared.sets, 'stop the process that is using it, or choose other ports with --port');
    const state = secured(directory, args.tiered ? withTier(directory, prepared) : prepared, args.secure);
    const running = startAll(directory, state, await surroundings(context));
    const forceEnd = (): void => killAll(directory);
    process.on('exit', forceEnd);
    try {
      await withProgress(context.out, `starting ${running.brokers.length} broker(s)`, () =>
        waitUntilServing(running, { brokers: running.brokers, timeoutMs: 2 * context.timeoutMs, signal: context.signal }),
      );
      if (context.signal.aborted) return await stopAll(context, directory);
      changeState(directory, (latest) => ({ ...latest, formerPorts: [] }));
      await raiseFeatureLevels(context, running);
      await warnIfPasswordIsStale(context, directory, running);
      if (args.detach) {
        process.off('exit', forceEnd);
        await context.out.sheet(statusSheet(directory, running));
        if (context.out.isHumanReadable) for (const line of addressLines(directory, running)) context.out.note(line);
        return;
      }
      for (const line of banner(context, directory, running)) context.out.line(line);
      await watchUntilStopped(context, directory);
      if (context.signal.aborted) await stopAll(context, directory);
      else context.out.note('the cluster was stopped from another terminal');
    } catch (error) {
      await stopAll(context, directory);
      throw error;
    } finally {
      process.off('exit', forceEnd);
    }
  },
});

/** Keeps a cluster from an earlier release at the same levels as a new one. The cluster is usable even if that fails. */
async function raiseFeatureLevels(context: Context, state: DevState): Promise<void> {
  try {
    await withCluster(state, context, async (cluster) => {
      const updates = (await findRaisableFeatures(cluster)).map(({ name, maxLevel }) => ({ name, level: maxLevel }));
      if (updates.length === 0) return;
      await updateFeatures(cluster, updates);
      context.out.note(`raised the feature levels: ${updates.map(({ name, level }) => `${name} ${level}`).join(', ')}`);
    });
  } catch (error) {
    context.out.warn(`could not raise the feature levels: ${errorMessageOf(error)}`);
  }
}

async function warnIfPasswordIsStale(context: Context, directory: string, state: DevState): Promise<void> {
  if (state.isSecure !== true || (await isLoginValid(state, directory, context))) return;
  const file = securityFile(directory, 'client.properties');
  context.out.warn(`the credentials in ${file} are no longer valid; update the password there`);
}

/**
 * Returns the first broker's admin port from a `--set admin.port=97{id}` option. Undefined if the value does not expand to a
 * number.
 */
function adminPortIn(sets: readonly string[]): number | undefined {
  const given = sets.findLast((set) => set.startsWith('admin.port='))?.slice('admin.port='.length);
  if (given === undefined) return undefined;
  const first = Number(given.replaceAll('{id}', '1'));
  return Number.isInteger(first) && first > 0 ? first : undefined;
}

interface ClusterParams {
  readonly count: number | undefined;
  readonly kafkaPort: number | undefined;
  readonly grpcPort: number | undefined;
  readonly adminPort: number | undefined;
  readonly registryPort: number | undefined;
  readonly sets: readonly string[];
}

/** Returns the state of the stopped cluster in the directory, or a new state if there is none. */
async function prepare(directory: string, params: ClusterParams): Promise<DevState> {
  const existing = readState(directory);
  if (existing === undefined) return createState(directory, { ...params, count: params.count ?? defaultBrokers });
  if (existing.brokers.some((broker) => stateOf(broker.process) !== 'stopped')) {
    throw new CommandError('ALREADY_RUNNING', `a cluster is already running from ${directory}`, {
      hint: 'stop it with `jackdaw dev down`, or use another --data-dir',
    });
  }
  if (params.count !== undefined && params.count !== existing.brokers.length) {
    throw new UsageError(
      `${directory} holds a cluster of ${existing.brokers.length} broker(s), not ${params.count}`,
      'omit -n to start the existing cluster, use another --data-dir, or delete it with `jackdaw dev down --clean`',
    );
  }
  expectOwnData(directory, existing, params.sets);
  await expectNoCopyRunning(directory, existing);
  const { grpcPort, adminPort, registryPort } = params;
  const samePorts = [params.kafkaPort, grpcPort, adminPort].every((port) => port === undefined);
  const sets = params.sets.length > 0 ? params.sets : existing.sets;
  if (samePorts) return { ...existing, sets, brokers: await renewRegistryPorts(existing.brokers, registryPort) };
  const kafkaPort = params.kafkaPort ?? existing.brokers[0]?.port ?? 9092;
  const ports = await choosePorts({ count: existing.brokers.length, kafkaPort, grpcPort, adminPort, registryPort });
  const formerPorts = [...(existing.formerPorts ?? []), ...existing.brokers.map((broker) => broker.port)];
  return { ...existing, sets, formerPorts, brokers: existing.brokers.map((broker, i) => ({ ...broker, ...ports[i] })) };
}

/** Rejects a copied cluster directory whose saved `--set log.dirs=…` still points to the original cluster's data. */
function expectOwnData(directory: string, state: DevState, newSets: readonly string[]): void {
  const original = newSets.length > 0 ? undefined : originalOf(directory, state);
  const foreign = state.sets.find((set) => /^(log\.dirs?|metadata\.log\.dir|jackdaw\.store\.url)=/.test(set));
  if (original === undefined || foreign === undefined) return;
  throw new CommandError(
    'OTHER_DATA',
    `${directory} is a copy of ${original}, whose data is stored elsewhere: --set ${foreign}`,
    {
      hint: 'copy that directory too, and point --set at the copy',
    },
  );
}

async function createState(directory: string, params: ClusterParams & { readonly count: number }): Promise<DevState> {
  const { count, kafkaPort = 9092, grpcPort, adminPort, registryPort } = params;
  const ports = await choosePorts({ count, kafkaPort, grpcPort, adminPort, registryPort });
  return {
    version: 1,
    clusterId: `dev-${randomBytes(9).toString('base64url')}`,
    sets: params.sets,
    brokers: ports.map((one, i) => ({
      id: i + 1,
      ...one,
      ...brokerPaths(directory, i + 1),
      process: null,
    })),
  };
}

/**
 * Adds the configs that enable tiered storage in a local directory, with intervals short enough to act within seconds. Configs
 * that are already set are kept.
 */
function withTier(directory: string, state: DevState): DevState {
  const storePath = join(directory, 'store');
  mkdirSync(storePath, { recursive: true, mode: dataDirectoryMode });
  const configs = Object.entries({
    'remote.log.storage.system.enable': 'true',
    'jackdaw.store.url': pathToFileURL(storePath).href,
    'remote.log.manager.task.interval.ms': '1000',
    'log.retention.check.interval.ms': '5000',
    'log.segment.delete.delay.ms': '1000',
  });
  const missing = configs.filter(([key]) => !state.sets.some((set) => set.startsWith(`${key}=`)));
  return { ...state, sets: [...state.sets, ...missing.map((config) => config.join('='))] };
}

/** Enables security if requested. A secured cluster stays secured, because its data may be sensitive. */
function secured(directory: string, state: DevState, isRequested: boolean): DevState {
  if (!isRequested && state.isSecure !== true) return state;
  prepareSecurity(directory, state);
  return { ...state, isSecure: true };
}

async function surroundings(context: Context): Promise<SpawnOptions> {
  const { kafkaVariables, ...around } = await spawnOptionsOf(context);
  if (kafkaVariables.length > 0) context.out.note(`using these environment variables: ${kafkaVariables.join(', ')}`);
  return around;
}

function startAll(directory: string, state: DevState, around: SpawnOptions): DevState {
  writeState(directory, { ...state, upPid: process.pid });
  let running = state;
  for (const broker of state.brokers)
    running = updateBroker(directory, broker.id, { process: spawnBroker(state, broker, around) });
  return running;
}

const checkIntervalMs = 500;

/** Reports broker state changes, such as a crash, a kill from another terminal or a restart, until Ctrl-C or `dev down`. */
async function watchUntilStopped(context: Context, directory: string): Promise<void> {
  const known = new Map<number, string>();
  while (!context.signal.aborted) {
    const cluster = readState(directory);
    if (cluster?.upPid !== process.pid) return;
    for (const broker of cluster.brokers) {
      const state = stateOf(broker.process);
      const before = known.get(broker.id) ?? 'running';
      known.set(broker.id, state);
      if (state !== before)
        context.out.note(`broker ${broker.id} is ${state}${state === 'stopped' ? `; its log is ${broker.logFile}` : ''}`);
    }
    await sleep(checkIntervalMs, undefined, { signal: context.signal }).catch(() => undefined);
  }
}

/** Stops every broker of the cluster, including those started later by `dev start`. */
async function stopAll(context: Context, directory: string): Promise<void> {
  const state = readState(directory);
  if (state === undefined) return;
  context.out.note(`stopping ${state.brokers.length} broker(s); press Ctrl-C again to kill them`);
  await Promise.all(
    state.brokers.map(async (broker) => {
      if ((await stopBroker(broker)) === 'killed') context.out.warn(`broker ${broker.id} did not stop in time and was killed`);
    }),
  );
  for (const broker of state.brokers) updateBroker(directory, broker.id, { process: null });
}

/** Kills all brokers synchronously. Used on process exit, when there is no time for a graceful shutdown. */
function killAll(directory: string): void {
  for (const broker of readState(directory)?.brokers ?? []) signalProcess(broker.process, 'SIGKILL');
}

/**
 * Returns the banner lines about authorization. Clusters created by 0.2.0 allow every user everything, and are left unchanged.
 */
function authorizationLines(state: DevState, directory: string, { options, command }: Hints): string[] {
  if (hasAuthorizer(directory, state)) return firstStepsLines(administrator, options, command);
  const closing = authorizerEntries([administrator]).map(([key, value]) => `${key}=${value}`);
  const sets = [...state.sets, ...closing].map((set) => ` --set ${shellQuote(set)}`);
  return [`all users have full access. To enable ACLs, stop the cluster and run: ${command(`dev up${sets.join('')}`)}`];
}

interface Hints {
  /** The connection and authentication options to append to suggested commands. */
  readonly options: string;
  readonly command: (words: string) => string;
}

function addressLines(directory: string, state: DevState): string[] {
  const address = adminAddress(state);
  const registry = registryAddress(state);
  const console = address?.console ?? null;
  return [
    `${state.brokers.length} broker(s) serve on ${bootstrapOf(state)}`,
    ...(console === null ? [] : [`console: ${console}`]),
    ...(state.isSecure === true ? [`  the credentials are in ${securityFile(directory, 'client.properties')}`] : []),
    ...(address === null ? [] : [`metrics and health: ${address.admin}`]),
    ...(registry === null ? [] : [`schema registry: ${registry}`]),
  ];
}

function banner({ out, bootstrap: asked }: Context, directory: string, state: DevState): string[] {
  const first = state.brokers[0];
  const second = state.brokers.length > 1 ? 2 : 1;
  const port = first?.port === 9092 && asked === 'localhost:9092' ? '' : ` -b 127.0.0.1:${first?.port ?? 9092}`;
  const b = state.isSecure === true ? ` --command-config ${shellQuote(securityFile(directory, 'client.properties'))}` : port;
  return [
    '',
    ...addressLines(directory, state),
    `data and logs: ${directory}`,
    '',
    'next, in another terminal:',
    ...(out.call.directory === null ? [] : [`  cd ${shellQuote(out.call.directory)}`]),
    `  ${out.command(`topic create orders -p 3 -r ${Math.min(3, state.brokers.length)}${b}`)}`,
    `  echo hello | ${out.command(`produce orders${b}`)}`,
    `  ${out.command(`consume orders --from-beginning${b}`)}`,
    `  ${out.command(`topic describe orders --watch${b}`)}`,
    `  ${out.command(`dev kill ${second}`)}`,
    `  ${out.command(`dev start ${second}`)}`,
    ...(state.isSecure === true
      ? ['', ...authorizationLines(state, directory, { options: b, command: (words) => out.command(words) })]
      : []),
    '',
    'Ctrl-C stops the cluster and keeps its data.',
  ];
}
