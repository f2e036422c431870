/**
 * Allocates ports for a development cluster.
 *
 * A Kafka port that is in use is an error, because clients depend on the number. The gRPC and admin ports fall back to any free
 * port unless the user specified them.
 */
import { lookup } from 'node:dns/promises';
import { createServer } from 'node:net';
import { maxOf } from '@jackdaw/base';
import { CommandError, UsageError } from '../failure.ts';
import { defaultPort } from './default-port.ts';
import { loopbackAddresses, probePort } from './port-probe.ts';

export interface PortPlan {
  readonly count: number;
  readonly kafkaPort: number;
  /** The first gRPC port. Defaults to the Kafka port + 100, or any free port if that is in use. */
  readonly grpcPort: number | undefined;
  /** The first admin port. Defaults to 9644, or any free port if that is in use. */
  readonly adminPort: number | undefined;
  /**
   * The first schema registry port. Defaults to the first free port from 8081, or any free port if the Kafka port is not 9092.
   */
  readonly registryPort?: number | undefined;
}

export interface BrokerPorts {
  readonly port: number;
  readonly grpcPort: number;
  readonly adminPort: number;
  /** The schema registry port. Absent for brokers started by an earlier release. */
  readonly registryPort?: number;
}

const grpcOffset = 100;
const firstAdminPort = 9644;
const firstRegistryPort = 8081;
/** An out-of-range port number, used as a preference that means "any free port". */
const anywhere = 65_536;
/** How many ports above the default to try. A Confluent registry often occupies 8081, and users expect the next port. */
const registryNeighbours = 100;

export async function choosePorts(plan: PortPlan): Promise<BrokerPorts[]> {
  const taken = new Set<number>();
  for (let i = 0; i < plan.count; i++) taken.add(plan.kafkaPort + i);
  if (plan.kafkaPort + plan.count - 1 > 65_535) throw new UsageError("--port: every broker's port must be at most 65535");
  for (const port of taken)
    await expectFree(port, 'Kafka', 'stop the process that is using it, or choose other ports with --port');
  const result: BrokerPorts[] = [];
  for (let i = 0; i < plan.count; i++) {
    const port = plan.kafkaPort + i;
    const grpcPort = await choose(plan.grpcPort, i, { preferred: port + grpcOffset, what: 'gRPC', option: '--grpc-port', taken });
    const adminPort = await choose(plan.adminPort, i, {
      preferred: firstAdminPort + i,
      what: 'admin',
      option: '--admin-port',
      taken,
    });
    result.push({ port, grpcPort, adminPort });
  }
  // Use the default schema registry port only with the default Kafka port. A user who runs several clusters usually sets only
  // their Kafka ports, and clusters that start together would race for the same registry port.
  const first = plan.kafkaPort === defaultPort ? firstRegistryPort : anywhere;
  return withRegistryPorts(result, { taken, explicit: plan.registryPort, first });
}

/** Allocates ports for added brokers, continuing after the cluster's highest ports and avoiding those in use. */
export async function nextPorts(count: number, existing: readonly BrokerPorts[]): Promise<BrokerPorts[]> {
  const taken = new Set(existing.flatMap(({ port, grpcPort, adminPort }) => [port, grpcPort, adminPort]));
  const after = (of: 'port' | 'adminPort'): number => maxOf(existing.map((one) => one[of])) + 1;
  const result: BrokerPorts[] = [];
  for (let [port, adminPort] = [after('port'), after('adminPort')]; result.length < count; port++, adminPort++) {
    const next = { port: 0, grpcPort: 0, adminPort: 0 };
    for (const [of, preferred] of [
      ['port', port],
      ['grpcPort', port + grpcOffset],
      ['adminPort', adminPort],
    ] as const) {
      next[of] = await choose(undefined, 0, { preferred, what: '', option: '', taken });
    }
    result.push(next);
  }
  const registryPorts = existing.flatMap(({ registryPort }) => registryPort ?? []);
  for (const port of registryPorts) taken.add(port);
  return withRegistryPorts(result, { taken, first: maxOf(registryPorts, firstRegistryPort - 1) + 1 });
}

/**
 * Chooses the schema registry ports of a stopped cluster. They stay the same unless another program has taken one. A cluster that
 * used the default or its neighbors, or that is from a release without a registry, tries the default again.
 */
export async function renewRegistryPorts<Ports extends BrokerPorts>(
  brokers: readonly Ports[],
  explicit: number | undefined,
): Promise<readonly Ports[]> {
  const taken = new Set(brokers.flatMap(({ port, grpcPort, adminPort }) => [port, grpcPort, adminPort]));
  const saved = brokers.map(({ registryPort }) => registryPort ?? firstRegistryPort);
  const [first = firstRegistryPort] = saved;
  const isDefault = first >= firstRegistryPort && first < firstRegistryPort + registryNeighbours;
  if (explicit !== undefined || isDefault) return withRegistryPorts(brokers, { taken, explicit });
  const areFree = await Promise.all(saved.map(isFree));
  return areFree.includes(false) ? withRegistryPorts(brokers, { taken, first }) : brokers;
}

interface RegistryChoice {
  readonly taken: Set<number>;
  readonly explicit?: number | undefined;
  readonly first?: number;
}

/** Assigns each broker a schema registry port: the next free one after the previous broker's. */
export async function withRegistryPorts<Ports extends object>(
  brokers: readonly Ports[],
  { taken, explicit, first = firstRegistryPort }: RegistryChoice,
): Promise<(Ports & { readonly registryPort: number })[]> {
  const result: (Ports & { readonly registryPort: number })[] = [];
  let preferred = first;
  for (const [i, ports] of brokers.entries()) {
    const isNext = async (port: number): Promise<boolean> => !taken.has(port) && (await isFree(port));
    const last = first + registryNeighbours;
    while (explicit === undefined && preferred < Math.min(last, anywhere) && !(await isNext(preferred))) preferred++;
    const choice = { preferred, what: 'schema registry', option: '--registry-port', taken };
    const registryPort = await choose(explicit, i, choice);
    preferred = first === anywhere ? anywhere : registryPort + 1;
    result.push({ ...ports, registryPort });
  }
  return result;
}

interface Choice {
  readonly preferred: number;
  readonly what: string;
  readonly option: string;
  /** The ports already allocated. The chosen port is added to this set. */
  readonly taken: Set<number>;
}

async function choose(explicit: number | undefined, index: number, { preferred, what, option, taken }: Choice): Promise<number> {
  if (explicit !== undefined) {
    const port = explicit + index;
    if (taken.has(port)) throw new UsageError(`${option}: port ${port} is used twice`);
    await expectFree(port, what, `stop the process that is using it, or choose other ports with ${option}`);
    taken.add(port);
    return port;
  }
  let port = preferred <= 65_535 && !taken.has(preferred) && (await isFree(preferred)) ? preferred : await anyFree();
  while (taken.has(port)) port = await anyFree();
  taken.add(port);
  return port;
}

/**
 * Throws if another program has taken one of the ports of a broker that is about to start. A `--set` in `sets` replaces the
 * admin or schema registry port, and may turn it off.
 */
export async function expectPortsFree(
  broker: BrokerPorts & { readonly id: number },
  sets: readonly string[],
  hint: string,
): Promise<void> {
  await expectFree(broker.port, 'Kafka', hint);
  const portOf = (key: string, chosen = -1): number => {
    const given = sets.findLast((set) => set.startsWith(`${key}=`))?.slice(key.length + 1);
    return given === undefined ? chosen : Number(given.replaceAll('{id}', String(broker.id)));
  };
  const ports = {
    gRPC: broker.grpcPort,
    admin: portOf('admin.port', broker.adminPort),
    'schema registry': portOf('schema.registry.port', broker.registryPort),
  };
  for (const [what, port] of Object.entries(ports)) {
    const isPort = Number.isInteger(port) && port > 0 && port < anywhere;
    if (isPort && (await probePort(port)) === 'open') throw portInUse(port, what, hint);
  }
}

async function expectFree(port: number, what: string, hint: string): Promise<void> {
  if (!(await isFree(port))) throw portInUse(port, what, hint);
}

function portInUse(port: number, what: string, hint: string): CommandError {
  return new CommandError('PORT_IN_USE', `port ${port} (${what}) is already in use`, { hint });
}

/**
 * Returns the host for client listeners. Prefers `localhost`, which usually covers both 127.0.0.1 and ::1, so that clients can
 * use either. Falls back to 127.0.0.1 if the name does not resolve to loopback addresses.
 */
export async function clientHost(): Promise<string> {
  const found = await lookup('localhost', { all: true }).catch(() => []);
  const addresses = found.map(({ address }) => address);
  const isLoopback = addresses.includes('127.0.0.1') && addresses.every((address) => /^127\.|^::1$/.test(address));
  return isLoopback ? 'localhost' : '127.0.0.1';
}

/** Whether the port is free on both 127.0.0.1 and ::1. Otherwise `localhost` would lead some clients to another process. */
async function isFree(port: number): Promise<boolean> {
  for (const host of loopbackAddresses) {
    // On macOS and Windows, the bind succeeds even if another program listens on all interfaces, so also try to connect.
    if (!(await isFreeAt(host, port)) || (await probePort(port, host)) === 'open') return false;
  }
  return true;
}

async function isFreeAt(host: string, port: number): Promise<boolean> {
  try {
    await listen(host, port);
    return true;
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : '';
    return host === '::1' && (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT');
  }
}

async function anyFree(): Promise<number> {
  for (;;) {
    const port = await listen('127.0.0.1', 0);
    if (await isFree(port)) return port;
  }
}

/** Binds the port briefly and returns the bound port number. Rejects if the port is in use. */
function listen(host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen({ port, host, exclusive: true }, () => {
      const address = server.address();
      const got = typeof address === 'object' && address !== null ? address.port : port;
      server.close(() => resolve(got));
    });
  });
}
