/**
 * A simulated client process, which runs Jackdaw's client library on virtual time and simulated sockets.
 */
import { Prng } from '@jackdaw/base';
import {
  Cluster,
  Connection,
  formatAddress,
  parseAddress,
  resolveOptions,
  type ClientOptions,
  type ClientPlatform,
} from '@jackdaw/client';
import { withLateRequests } from './late-requests.ts';
import { loginFrames } from './logins.ts';
import { SimProcess } from '../world/process.ts';
import { connectSimSocket, type SimSocket } from '../world/sim-socket.ts';
import type { World } from '../world/world.ts';

export interface SimClientOptions {
  readonly name: string;
  readonly world: World;
  readonly seed: number;
  readonly bootstrap: readonly string[];
  /** The probability that a transactional request is delayed or duplicated. */
  readonly lateRequests?: number;
  readonly settings?: Partial<Omit<ClientOptions, 'bootstrapServers' | 'clientId' | 'platform'>>;
}

export class SimClient {
  readonly name: string;
  readonly process: SimProcess;
  readonly prng: Prng;
  readonly #options: SimClientOptions;
  readonly #platform: ClientPlatform;

  constructor(options: SimClientOptions) {
    const { name, world, seed } = options;
    this.name = name;
    this.#options = options;
    this.prng = new Prng(seed);
    const process = new SimProcess({ name, host: name, loop: world.loop });
    world.clientHosts.add(name);
    process.onDeath((kind) => world.wires.onDeath(process, kind));
    this.process = process;
    const sockets = { wires: world.wires, process, prng: new Prng(seed ^ 0x736f636b), knobs: world.knobs.sockets };
    const late = { process, prng: new Prng(seed ^ 0x6c617465), chance: options.lateRequests ?? 0 };
    this.#platform = {
      clock: process.clock,
      scheduler: process.scheduler,
      random: new Prng(seed ^ 0x72616e64),
      connect: async (address, { signal }) => {
        const connect = (until: AbortSignal): Promise<SimSocket> => connectSimSocket(sockets, formatAddress(address), until);
        const socket = await connect(signal);
        if (late.chance === 0) return socket;
        return withLateRequests(socket, {
          ...late,
          connect: async () => {
            const another = await connect(new AbortController().signal);
            if (world.login !== null) for (const frame of loginFrames(world.login)) another.write(frame);
            return another;
          },
        });
      },
    };
  }

  connect(): Promise<Cluster> {
    return Cluster.connect(this.#clientOptions);
  }

  /** Opens an unauthenticated connection, on which only ApiVersions has been sent. */
  connectWithoutLogin(address: string): Promise<Connection> {
    return Connection.open(parseAddress(address), { ...resolveOptions(this.#clientOptions), sasl: undefined });
  }

  get #clientOptions(): ClientOptions {
    const { bootstrap, settings, world } = this.#options;
    const login = world.login === null ? {} : { sasl: world.login };
    return { ...login, ...settings, bootstrapServers: bootstrap, clientId: this.name, platform: this.#platform };
  }

  /** Starts an asynchronous task in the client's process. */
  spawn(work: () => Promise<void>, onError: (error: unknown) => void): void {
    this.process.after(0, 'spawn', () => void work().catch(onError));
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.process.after(delayMs, 'sleep', resolve));
  }
}
