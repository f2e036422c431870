/**
 * The simulated machines of one run, with queries for the controller, the running nodes and the bootstrap addresses.
 */
import type { Partition } from '@jackdaw/broker';
import { StorageError } from '@jackdaw/log';
import type { MetadataImage } from '@jackdaw/metadata';
import { Prng } from '@jackdaw/base';
import { administrator, hasLogins } from '../node/logins.ts';
import { clientPort, rpcPort, SimNode } from '../node/sim-node.ts';
import type { Trace } from '../kernel/trace.ts';
import { hasWeakWrites } from '../workload/plan.ts';
import { World } from '../world/world.ts';
import type { NodePlan, RunPlan } from './plan.ts';

export class SimCluster {
  readonly plan: RunPlan;
  readonly world: World;
  readonly nodes: readonly SimNode[];
  readonly duplicates: { readonly node: SimNode; readonly duplicate: SimNode }[] = [];
  /** The random number generator for choices that are made during the run. */
  readonly prng: Prng;
  /** The nodes whose disk or identity was deliberately corrupted, so that data loss there is expected. */
  readonly damaged = new Set<number>();
  /** The nodes with an injected disk failure, which are allowed to exit. */
  readonly withDiskFaults = new Set<number>();
  /** The brokers that exited on their own. `isExpected` is true if an injected disk failure caused the exit. */
  readonly fatals: { readonly nodeId: number; readonly error: Error; readonly isExpected: boolean }[] = [];

  constructor(plan: RunPlan, trace: Trace) {
    this.plan = plan;
    const login = hasLogins(plan.settings) ? administrator : null;
    this.world = new World({ knobs: plan.knobs, trace, seed: plan.seed, login });
    this.prng = new Prng(plan.seed ^ 0x636c7573);
    this.nodes = plan.nodes.map((node) => this.#newNode(node));
  }

  #newNode({ id, roles, clockFault, settings }: NodePlan, host?: string): SimNode {
    const { plan } = this;
    const acksOneMode = hasWeakWrites(plan.workload) ? { 'jackdaw.acks1.mode': 'leader' } : {};
    return new SimNode({
      id,
      ...(host !== undefined && { host }),
      world: this.world,
      // A duplicate process needs its own seed, so that it does not generate the same ids as the original.
      seed: (plan.seed ^ (id * 0x9e3779b1) ^ (host === undefined ? 0 : 0x6475706c + this.duplicates.length)) >>> 0,
      settings: { ...acksOneMode, ...plan.settings, ...settings, ...quorumOf(plan, { id, roles }), 'process.roles': roles },
      clockFault: { ...clockFault },
      onFatal: (node, error) => {
        this.note(node.host, `the broker ended by itself: ${error.message}`);
        const isExpected = (this.withDiskFaults.has(id) || this.damaged.has(id)) && isOfDisk(error);
        // A process that is started with a duplicate node id is expected to exit with this error.
        if (error.name !== 'NodeIdTakenError') this.fatals.push({ nodeId: id, error, isExpected });
      },
    });
  }

  /**
   * Creates a second machine with the same configuration as an existing node. The new machine is not added to `nodes`, and must
   * have no effect on the real nodes.
   */
  duplicateOf(node: SimNode): SimNode {
    const plan = this.plan.nodes.find(({ id }) => id === node.id);
    if (plan === undefined) throw new RangeError(`node ${node.id} is not planned`);
    const duplicate = this.#newNode(plan, `copy${this.duplicates.length + 1}-of-${node.host}`);
    this.duplicates.push({ node, duplicate });
    return duplicate;
  }

  /** The clients' bootstrap addresses. */
  get bootstrap(): string[] {
    return this.nodes.filter(({ isBroker }) => isBroker).map(({ host }) => `${host}:${clientPort}`);
  }

  node(id: number): SimNode {
    const node = this.nodes.find((one) => one.id === id);
    if (node === undefined) throw new RangeError(`there is no node ${id}`);
    return node;
  }

  get running(): SimNode[] {
    return this.nodes.filter(({ isRunning, services }) => isRunning && services !== null);
  }

  /** The quorum leader with the highest term, if any. */
  get controller(): SimNode | null {
    let found: SimNode | null = null;
    let highest = -1;
    for (const node of this.running) {
      const state = node.services?.quorum.softState;
      if (state?.role === 'leader' && state.term > highest) {
        found = node;
        highest = state.term;
      }
    }
    return found;
  }

  /** The newest metadata that any running node has applied. */
  get image(): MetadataImage | null {
    let newest: MetadataImage | null = null;
    for (const { services } of this.running) {
      const image = services?.image() ?? null;
      if (image !== null && (newest === null || image.appliedIndex > newest.appliedIndex)) newest = image;
    }
    return newest;
  }

  /** Every replica that a running node holds. */
  *replicas(): Iterable<{ readonly node: SimNode; readonly partition: Partition }> {
    for (const node of this.running) {
      for (const partition of node.services?.replicas.partitions() ?? []) yield { node, partition };
    }
  }

  note(who: string, what: string): void {
    this.world.loop.trace.note(who, what);
  }
}

/** Returns a node's quorum settings. A node that may become a voter later gets bootstrap servers instead of the voter list. */
export function quorumOf({ voters }: RunPlan, { id, roles }: Pick<NodePlan, 'id' | 'roles'>): Record<string, string> {
  const addresses = voters.map((voter) => `node${voter}:${rpcPort}`);
  if (roles !== 'broker' && !voters.includes(id)) return { 'controller.quorum.bootstrap.servers': addresses.join(',') };
  return { 'controller.quorum.voters': voters.map((voter, at) => `${voter}@${addresses[at]}`).join(',') };
}

function isOfDisk(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (cause instanceof StorageError) return true;
  return false;
}
