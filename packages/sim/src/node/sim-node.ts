/**
 * A simulated machine: a broker, its skewed clocks, and a disk that persists across restarts.
 *
 * Each start creates a new process with its own `Platform`. A stop, a kill or a power loss ends that process. The checks
 * inspect the broker's components through `services`.
 */
import { assert, Prng } from '@jackdaw/base';
import {
  createLogger,
  loadConfig,
  startBroker,
  type Broker,
  type BrokerConfig,
  type BrokerServices,
  type Platform,
} from '@jackdaw/broker';
import { MemoryFs, type CrashMode, type MemoryFsOptions } from '@jackdaw/log';
import type { ObjectStore } from '@jackdaw/store';
import { ProcessFs } from '../world/process-fs.ts';
import { ProcessDied, SimProcess, type ClockFault, type DeathKind } from '../world/process.ts';
import { DatabaseDisk } from '../world/sim-database.ts';
import { startSimValidationWorker } from '../world/sim-validation-worker.ts';
import { createSimRpc } from '../world/sim-rpc.ts';
import { connectSimSocket, createSimSockets } from '../world/sim-socket.ts';
import type { World } from '../world/world.ts';
import { clientProtocol } from './logins.ts';

export const clientPort = 9092;
export const rpcPort = 9093;
export const dataDirectory = '/data';
export const databaseDirectory = `${dataDirectory}/raft`;

/** Returns the configured log directories, each of which represents a separate disk. */
export function logDirectories(settings: Readonly<Record<string, string>>): readonly string[] {
  return (settings['log.dirs'] ?? dataDirectory).split(',');
}

export interface SimNodeOptions {
  readonly id: number;
  /** The host name. Default: `node<id>`. */
  readonly host?: string;
  readonly world: World;
  readonly seed: number;
  /** The broker configuration. The node adds its own addresses and directories. */
  readonly settings: Readonly<Record<string, string>>;
  readonly clockFault: ClockFault;
  /** Returns the process's client of the object store. By default, it uses the world's store directly. */
  readonly openStore?: (process: SimProcess) => ObjectStore;
  /** Called when the broker exits on its own, after a disk failure, a rejected registration or a bug. */
  readonly onFatal: (node: SimNode, error: Error) => void;
}

export class SimNode {
  readonly id: number;
  readonly host: string;
  readonly clockFault: ClockFault;
  disk: MemoryFs;
  database: DatabaseDisk;
  process: SimProcess | null = null;
  fs: ProcessFs | null = null;
  broker: Broker | null = null;
  services: BrokerServices | null = null;
  /** Settings that replace the plan's from the next start on. */
  settingOverrides: Readonly<Record<string, string>> = {};
  /** The number of times that the broker has been started. */
  starts = 0;
  /** True if the last process ended without having been asked to stop. */
  wasKilled = false;
  #isStopping = false;
  readonly #options: SimNodeOptions;
  readonly #diskOptions: MemoryFsOptions;
  readonly #prng: Prng;

  constructor(options: SimNodeOptions) {
    this.#options = options;
    this.id = options.id;
    this.host = options.host ?? `node${options.id}`;
    this.clockFault = options.clockFault;
    this.#prng = new Prng(options.seed);
    const { world } = options;
    this.#diskOptions = {
      nowMs: () => world.wallMs + this.clockFault.wallOffsetMs,
      prng: this.#prng,
      // Each disk completion is delivered as an event of the process, so no operation completes while the process is paused or
      // dead.
      scheduler: {
        setTimer: (delayMs, callback) => world.loop.after(delayMs, { owner: this.process, label: 'disk', callback }),
        defer: (callback) => void world.loop.after(0, { owner: this.process, label: 'disk', callback }),
      },
      latencyMs: (operation, path) => world.diskLatencyMs(this.id, operation, path),
    };
    this.disk = new MemoryFs(this.#diskOptions);
    this.database = new DatabaseDisk(() => world.diskLatencyMs(this.id, 'sync', databaseDirectory));
  }

  /** Whether this node serves clients, rather than being only a controller. */
  get isBroker(): boolean {
    return this.#options.settings['process.roles'] !== 'controller';
  }

  get isRunning(): boolean {
    return this.process !== null && !this.process.isDead;
  }

  /** True if the node has received SIGTERM and has not been started since. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Starts the broker asynchronously, in a new process. */
  start(): void {
    if (this.isRunning) return;
    const { onFatal } = this.#options;
    const process = this.#newProcess();
    process.after(0, 'start', () => {
      void this.#run(process).catch((error: unknown) => {
        if (process.isDead || error instanceof ProcessDied) return;
        process.die('killed');
        onFatal(this, error instanceof Error ? error : new Error(String(error)));
      });
    });
  }

  /** Runs an offline command in a new process, with the broker's configuration. Resolves to false if the process is killed. */
  runCommand(command: (config: BrokerConfig, platform: Platform) => Promise<void>): Promise<boolean> {
    assert(!this.isRunning, 'a command runs while the broker is down');
    const process = this.#newProcess();
    return new Promise((resolve, reject) => {
      process.onDeath(() => resolve(false));
      const run = async (): Promise<void> => {
        await command(this.#config(), this.#platform(process));
        if (!process.isDead) resolve(true);
        this.kill('killed', 'processOnly');
      };
      process.after(0, 'command', () => void run().catch(reject));
    });
  }

  #newProcess(): SimProcess {
    const { world } = this.#options;
    this.starts++;
    this.#isStopping = false;
    world.wires.setPoweredOff(this.host, false);
    const process = new SimProcess({
      name: `${this.host}.${this.starts}`,
      host: this.host,
      loop: world.loop,
      clockFault: this.clockFault,
    });
    process.onDeath((kind) => world.wires.onDeath(process, kind));
    this.process = process;
    this.fs = new ProcessFs(this.disk, process);
    this.services = null;
    this.broker = null;
    return process;
  }

  /**
   * Kills the process immediately. If the cause is `power` (a power loss), unsynced data is also discarded as specified by
   * `mode`, even if no process is running.
   */
  kill(kind: DeathKind, mode: CrashMode): void {
    const { process } = this;
    const isRunning = process !== null && !process.isDead;
    if (!isRunning && kind === 'killed') return;
    if (kind === 'power') this.#options.world.wires.setPoweredOff(this.host, true);
    process?.die(kind);
    this.#afterDeath(kind, mode);
  }

  #afterDeath(kind: DeathKind, mode: CrashMode): void {
    if (this.services !== null) this.wasKilled = !this.#isStopping;
    this.broker = null;
    this.services = null;
    this.disk.crash(mode, this.#prng);
    if (kind === 'power') this.database.crash(mode === 'random' ? this.#prng : null);
  }

  /**
   * Schedules the process to die in the middle of an operation, after it has made `calls` more calls that modify the disk
   * (F13).
   */
  killAtEffect(calls: number, kind: DeathKind, mode: CrashMode): void {
    const { process, fs } = this;
    if (process === null || fs === null || process.isDead) return;
    fs.dieAfter(calls, () => {
      if (kind === 'power') this.#options.world.wires.setPoweredOff(this.host, true);
      process.die(kind);
      // Apply the crash to the disk only after the dead process's stack has unwound.
      this.#options.world.loop.after(0, { owner: null, label: 'crash', callback: () => this.#afterDeath(kind, mode) });
    });
  }

  /** Cancels a pending {@link killAtEffect}. */
  cancelKill(): void {
    this.fs?.live();
  }

  /** Replaces the machine's disks, for example with an old image. The broker must be down. */
  replaceDisks(disk: MemoryFs, database: DatabaseDisk): void {
    assert(!this.isRunning, 'disks are replaced while nobody uses them');
    this.disk = disk;
    this.database = database;
  }

  /** Replaces this machine's disks with a copy of another machine's durable state. The source may be running. */
  copyDisksOf({ disk, database }: Pick<SimNode, 'disk' | 'database'>): void {
    this.replaceDisks(disk.cloneDurable(this.#diskOptions), database.image());
  }

  /** Shuts the broker down gracefully, as on SIGTERM. */
  stop(): void {
    const { process, broker } = this;
    if (process === null || process.isDead || broker === null) return;
    this.#isStopping = true;
    process.after(0, 'stop', () => {
      void broker.close().finally(() => {
        if (process.isDead) return;
        process.die('killed');
        this.#afterDeath('killed', 'processOnly');
      });
    });
  }

  pause(durationMs: number): void {
    const { process } = this;
    if (process === null || process.isDead) return;
    process.pause(durationMs);
    this.#options.world.wires.onPause(process, durationMs);
  }

  #config(): BrokerConfig {
    const settings = { ...this.#options.settings, ...this.settingOverrides };
    const forClients = this.isBroker ? `${clientProtocol(settings)}://${this.host}:${clientPort},` : '';
    const sets = Object.entries({
      ...settings,
      'node.id': String(this.id),
      ...(settings['replica.selector.class'] === undefined ? {} : { 'broker.rack': rackOf(this.id) }),
      'log.dirs': logDirectories(settings).join(','),
      listeners: settings['listeners'] ?? `${forClients}CONTROLLER://${this.host}:${rpcPort}`,
    }).map(([key, value]) => `${key}=${value}`);
    const loaded = loadConfig({ env: {}, sets, hostname: settings['jackdaw.machine'] ?? this.host });
    if (!loaded.ok) throw new Error(loaded.errors.join('\n'));
    return loaded.config;
  }

  async #run(process: SimProcess): Promise<void> {
    const { world, onFatal } = this.#options;
    const logger = createLogger({
      nodeId: this.id,
      level: world.isTracing ? 'debug' : 'silent',
      format: 'json',
      destination: { write: (line) => world.traceLogLine(process.name, line) },
      isTerminal: false,
    });
    const broker = await startBroker(this.#config(), {
      logger,
      includeProcessMetrics: false,
      platform: this.#platform(process),
      onAssembled: (services) => (this.services = services),
      onFatal: (error) => {
        if (process.isDead) return;
        process.die('killed');
        this.#afterDeath('killed', 'processOnly');
        onFatal(this, error);
      },
    });
    if (!process.isDead) this.broker = broker;
  }

  #platform(process: SimProcess): Platform {
    const { world } = this.#options;
    const random = new Prng(this.#prng.uint32());
    const network = { wires: world.wires, process, prng: this.#prng };
    const identity = { processId: process.host.length * 1_000 + this.starts, startTime: process.name, bootId: this.host };
    return {
      clock: process.clock,
      scheduler: process.scheduler,
      random,
      fs: this.fs as ProcessFs,
      processes: { self: identity, isAlive: (other) => other.startTime === process.name },
      openDatabase: () => this.database.open(process),
      openStore: () => this.#options.openStore?.(process) ?? world.store,
      rpc: createSimRpc({ ...network, knobs: world.knobs.rpc, counts: world.counts, tap: () => world.quorumTap }),
      maxDescriptors: Number.POSITIVE_INFINITY,
      cores: 3,
      startValidationWorker: (listener) => startSimValidationWorker(process.scheduler, this.#prng, listener),
      sockets: createSimSockets({ ...network, knobs: world.knobs.sockets }),
      connect: ({ host, port }, { signal }) =>
        connectSimSocket({ ...network, knobs: world.knobs.sockets }, `${host}:${port}`, signal),
    };
  }
}

/** Returns a node's `broker.rack` value, for runs that use racks. */
export function rackOf(nodeId: number): string {
  return `rack-${nodeId}`;
}
