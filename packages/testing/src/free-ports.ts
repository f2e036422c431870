/**
 * Allocates ports for a cluster whose brokers must know each other's ports before they listen.
 *
 * The ports are below the kernel's ephemeral range, so that an outgoing connection cannot take a stopped broker's port. Test
 * files run in parallel in independent processes, so a cluster claims a block of ports by listening on the first one, and a
 * single port is claimed by listening on its counterpart in a lower range. A claim is released however the process ends.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

const lowest = 20_000;
/** Single ports are allocated below this port, and blocks from it upward. */
const lowestBlock = 26_000;
const highest = 32_000;
const blockSize = 16;
/** How far a single port is above the port that claims it. */
const claimOffset = 10_000;
const maxTries = 1_000;

/** Returns `count` TCP ports that are free on 127.0.0.1. No other call, in any process, returns them until this process exits. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tries = 0; ports.length < count; tries++) {
    if (tries >= maxTries) throw new Error(`found only ${ports.length} of ${count} free ports in ${maxTries} tries`);
    const port = randomFrom(lowest, lowestBlock);
    const server = (await tryListen(port - claimOffset)) && (await tryListen(port));
    if (server === undefined) continue;
    await close(server);
    ports.push(port);
  }
  return ports;
}

export interface ClaimedPorts {
  readonly ports: readonly number[];
  release(): Promise<void>;
}

/** Reserves up to 15 ports, which no other test cluster can claim until they are released. */
export async function claimPorts(count: number): Promise<ClaimedPorts> {
  if (count >= blockSize)
    throw new RangeError(`${count} ports were requested, but at most ${blockSize - 1} are available per block`);
  for (let tries = 0; tries < maxTries; tries++) {
    const first = lowestBlock + blockSize * randomFrom(0, (highest - lowestBlock) / blockSize);
    const claim = await tryListen(first);
    if (claim === undefined) continue;
    const ports = Array.from({ length: count }, (_, i) => first + 1 + i);
    // Other programs may be using some of these ports.
    const servers = await Promise.all(ports.map(tryListen));
    await Promise.all(servers.filter((server) => server !== undefined).map(close));
    if (!servers.includes(undefined)) return { ports, release: () => close(claim) };
    await close(claim);
  }
  throw new Error(`could not find ${count} consecutive free ports between ${lowestBlock} and ${highest} in ${maxTries} attempts`);
}

function randomFrom(first: number, end: number): number {
  return first + Math.floor(Math.random() * (end - first));
}

async function close(server: Server): Promise<void> {
  await once(server.close(), 'close');
}

async function tryListen(port: number): Promise<Server | undefined> {
  const server = createServer();
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
    // The socket that reserves the ports must not keep the process alive. If a test forgets to stop its cluster, the running
    // brokers already do that.
    return server.unref();
  } catch {
    return undefined;
  }
}
