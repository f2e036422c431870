/**
 * Detects another running process with this node's id. That happens when a configuration is copied, a replacement starts too
 * early, or this process resumes after it was paused and replaced.
 *
 * The node's known addresses are pinged before this process joins the quorum, because a process on a cloned directory could
 * violate the original's Raft guarantees. If no address is known yet, the controller and the voters reject the second process
 * (broker-registration.ts, raft-transport.ts), and this module finds the id's holder so that the log and /health/ready can name
 * it. A process that never held the id gives up after a timeout. One that did keeps running, and rejoins when the other exits.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { pingNode, identityOfPing } from './ping-node.ts';

export interface NodeIdGuardOptions {
  readonly rpc: RpcNetwork;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  readonly clusterId: string;
  /** Returns the address at which other nodes reach this process. */
  readonly ownAddress: () => string;
  /** Returns the addresses that the cluster has for this node id, as far as they are known here. */
  readonly addresses: () => readonly string[];
  /** Whether the cluster has accepted this process as the node, so that no check is needed. */
  readonly isSettled: () => boolean;
  /** How long a process that never held the id waits for the other one to exit. */
  readonly giveUpAfterMs: number;
  /** Called each time that a check finds the other process. */
  readonly onTaken: (message: string) => void;
  /** Called when the other process has exited. */
  readonly onFree: () => void;
  readonly onRejected: (error: NodeIdTakenError) => void;
}

/** Another running process in the cluster has this node's id. */
export class NodeIdTakenError extends Error {
  override readonly name = 'NodeIdTakenError';
  readonly remedy = 'stop one of the two processes, or give this one a different node.id and an empty data directory';

  /** `address` is null if the other process's address is unknown. */
  constructor(nodeId: NodeId, address: string | null) {
    const location = address === null ? 'according to the controller' : `at ${address}`;
    super(`node.id=${nodeId} is already in use by another process in this cluster, ${location}`);
  }
}

const intervalMs = 1_000;
const pingTimeoutMs = 500;
/** The first ping has a short timeout, so that an unresponsive machine does not delay startup. */
const firstPingTimeoutMs = 200;

export class NodeIdGuard {
  readonly #options: NodeIdGuardOptions;
  /** The addresses at which voters have reported the other process. */
  readonly #reportedAddresses = new Set<string>();
  #timer: Timer | null = null;
  #holder: string | null = null;
  #hasChecked = false;
  #onFirstFree: (() => void) | null = null;
  #wasSettled = false;
  #startedMs = 0;
  #isClosed = false;

  constructor(options: NodeIdGuardOptions) {
    this.#options = options;
  }

  /** Starts checking. `onFree` is called once, when no other process is known to have the id. */
  start(onFree: () => void): void {
    this.#onFirstFree = onFree;
    this.#startedMs = this.#options.clock.monotonicMs();
    this.#scheduleCheck(0);
  }

  /** Called when a voter has rejected this process in favor of the one at `address`. */
  onDuplicateReported(address: string): void {
    this.#reportedAddresses.add(address);
    if (this.#holder === null) this.checkSoon();
  }

  /** Adds the other process's address, if it is known, to the controller's duplicate-id error. */
  explain(error: Error): Error {
    const isKnown = error instanceof NodeIdTakenError && this.#holder !== null;
    return isKnown ? new NodeIdTakenError(this.#options.nodeId, this.#holder) : error;
  }

  checkSoon(): void {
    if (this.#timer !== null && !this.#isClosed) this.#scheduleCheck(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #scheduleCheck(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.timers.setTimer(delayMs, () => {
      this.#timer = null;
      void this.#check().then(() => {
        if (!this.#isClosed) this.#scheduleCheck(intervalMs);
      });
    });
  }

  async #check(): Promise<void> {
    const holder = this.#options.isSettled() ? null : await this.#findHolder();
    this.#hasChecked = true;
    if (this.#isClosed) return;
    const isSettled = this.#options.isSettled();
    this.#wasSettled ||= isSettled;
    if (holder === null || isSettled) this.#onIdFree();
    else this.#onHolder(holder);
  }

  #onIdFree(): void {
    this.#reportedAddresses.clear();
    const wasTaken = this.#holder !== null;
    this.#holder = null;
    if (wasTaken) this.#options.onFree();
    this.#onFirstFree?.();
    this.#onFirstFree = null;
  }

  #onHolder(address: string): void {
    const { nodeId, giveUpAfterMs, clock, onTaken, onRejected } = this.#options;
    this.#holder = address;
    const error = new NodeIdTakenError(nodeId, address);
    onTaken(`${error.message}: ${error.remedy}`);
    if (!this.#wasSettled && clock.monotonicMs() - this.#startedMs >= giveUpAfterMs) onRejected(error);
  }

  async #findHolder(): Promise<string | null> {
    const { ownAddress, addresses } = this.#options;
    const known = new Set(addresses());
    // With a copied configuration, another process responds at this node's own address. Checking that once is enough.
    if (this.#hasChecked) known.delete(ownAddress());
    else known.add(ownAddress());
    for (const address of [...this.#reportedAddresses, this.#holder]) if (address !== null) known.add(address);
    known.delete('');
    const found = await Promise.all([...known].map(async (address) => ((await this.#isHolderAt(address)) ? address : null)));
    return found.find((address) => address !== null) ?? null;
  }

  async #isHolderAt(address: string): Promise<boolean> {
    const { rpc, nodeId, incarnationId, clusterId } = this.#options;
    const timeoutMs = this.#hasChecked ? pingTimeoutMs : firstPingTimeoutMs;
    const other = identityOfPing(await pingNode(rpc, address, { clusterId, timeoutMs }), clusterId);
    return other?.nodeId === nodeId && other.incarnationId !== incarnationId;
  }
}
