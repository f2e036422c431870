/**
 * The environment that all machines of a run share: virtual time, the network and disk latency.
 */
import { Prng } from '@jackdaw/base';
import type { PasswordLogin } from '@jackdaw/client';
import type { DiskOperation } from '@jackdaw/log';
import { MemoryStore } from '@jackdaw/store';
import { EventLoop } from '../kernel/event-loop.ts';
import type { Trace } from '../kernel/trace.ts';
import { Network, type NetworkKnobs } from './network.ts';
import type { QuorumTap } from './quorum-tap.ts';
import type { RpcKnobs } from './sim-rpc.ts';
import type { SocketKnobs } from './sim-socket.ts';
import { epochMs } from './process.ts';
import { Wires } from './wire.ts';

export interface WorldKnobs {
  readonly network: NetworkKnobs;
  readonly rpc: RpcKnobs;
  readonly sockets: SocketKnobs;
  readonly disk: DiskKnobs;
}

export interface DiskKnobs {
  readonly meanSyncMs: number;
  readonly meanReadMs: number;
  /** The probability that a disk operation stalls for up to `stallMs`. */
  readonly stalls: number;
  readonly stallMs: number;
}

/** Slow or hung syncs in one directory of a node. */
export interface SickDisk {
  readonly nodeId: number;
  readonly directory: string;
  /** The extra latency of each sync. Infinity makes syncs hang. */
  readonly extraMs: number;
  /** The virtual time at which the disk recovers, and completes its pending syncs. */
  readonly untilMs: number;
}

export class World {
  readonly loop: EventLoop;
  readonly network: Network;
  readonly wires: Wires;
  /**
   * The environment's settings. Other components hold references to these objects, so `heal` modifies the objects in place
   * instead of replacing them.
   */
  readonly knobs: WorldKnobs;
  /** The default credentials of clients, or null if the run has no authentication. */
  readonly login: PasswordLogin | null;
  /** The object store that all nodes share, whatever their `jackdaw.store.url`. */
  readonly store = new MemoryStore({ wallMs: () => Math.floor(this.wallMs) });
  /** The client hosts, in order of creation. */
  readonly clientHosts = new Set<string>();
  /** The extra latency of each disk operation in ms, keyed by node id. */
  readonly slowDisks = new Map<number, number>();
  /** The extra latency of disk reads only, keyed by node id. */
  readonly slowReads = new Map<number, number>();
  readonly sickDisks: SickDisk[] = [];
  /** The observer that lets the invariant checks see quorum messages. */
  quorumTap: QuorumTap | null = null;
  /** The costly operations of all nodes so far. */
  readonly counts = { replicationStreams: 0, replicationMessages: 0, syncs: 0 };
  readonly #diskPrng: Prng;
  #isHealed = false;

  constructor(options: { knobs: WorldKnobs; trace: Trace; seed: number; login?: PasswordLogin | null }) {
    this.login = options.login ?? null;
    this.knobs = structuredClone(options.knobs);
    this.loop = new EventLoop(options.trace);
    this.network = new Network(this.loop, new Prng(options.seed ^ 0x6e657477), this.knobs.network);
    this.wires = new Wires(this.loop, this.network);
    this.#diskPrng = new Prng(options.seed ^ 0x6469736b);
  }

  get wallMs(): number {
    return epochMs + this.loop.nowMs;
  }

  get isTracing(): boolean {
    return this.loop.trace.isTracing;
  }

  traceLogLine(who: string, line: string): void {
    this.loop.trace.note(who, traceLineOf(line));
  }

  /** Ends all environment faults: links reopen, no messages are lost, and disks are fast. Clocks stay skewed. */
  heal(): void {
    this.#isHealed = true;
    this.slowDisks.clear();
    this.slowReads.clear();
    Object.assign(this.knobs.rpc, { loss: 0, duplicates: 0, reordering: 0, lateCalls: 0 } satisfies RpcKnobs);
    this.network.heal();
  }

  diskLatencyMs(nodeId: number, operation: DiskOperation, path: string): number {
    const { meanSyncMs, meanReadMs, stalls, stallMs } = this.knobs.disk;
    if (operation === 'sync') this.counts.syncs++;
    const readsMs = operation === 'read' ? (this.slowReads.get(nodeId) ?? 0) : 0;
    const syncsMs = operation === 'sync' || operation === 'syncDirectory' ? this.#syncDelayMs(nodeId, path) : 0;
    const extra = (this.slowDisks.get(nodeId) ?? 0) + readsMs + syncsMs;
    if (this.#isHealed) return Math.min(meanSyncMs, 1) * (0.5 + this.#diskPrng.float());
    if (stalls > 0 && this.#diskPrng.chance(stalls)) return extra + this.#diskPrng.float() * stallMs;
    const mean = operation === 'read' ? meanReadMs : meanSyncMs;
    return mean === 0 ? extra : extra + mean * (0.5 + this.#diskPrng.float());
  }

  #syncDelayMs(nodeId: number, path: string): number {
    const { nowMs } = this.loop;
    const disk = this.sickDisks.find((one) => one.nodeId === nodeId && one.untilMs > nowMs && path.startsWith(one.directory));
    return disk === undefined ? 0 : Math.min(disk.extraMs, disk.untilMs - nowMs);
  }
}

/** Formats a broker's JSON log line for the trace, without its time and node id. */
function traceLineOf(line: string): string {
  const { level, time: _time, nodeId: _nodeId, msg, ...fields } = JSON.parse(line) as Record<string, unknown>;
  const rest = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
  return `${String(level)}: ${String(msg)}${rest}`;
}
