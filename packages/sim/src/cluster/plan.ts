/**
 * The plan of a simulation run: its nodes, environment, workload and faults. The plan is generated from the seed before the run
 * starts. The faults are stored as a list with start times, so that `--minimise` can shrink a failing run by removing some of
 * them.
 */
import type { FaultAction, FaultKind } from '../faults/actions.ts';
import type { WorkloadPlan } from '../workload/plan.ts';
import type { ClockFault } from '../world/process.ts';
import type { WorldKnobs } from '../world/world.ts';

/** The value of a node's `process.roles` setting. */
export type NodeRoles = 'broker,controller' | 'broker' | 'controller';

export interface NodePlan {
  readonly id: number;
  /** The node's roles. They include `controller` if the node is a voter or may become one later. */
  readonly roles: NodeRoles;
  readonly clockFault: ClockFault;
  /** Whether the node runs from the start. Other nodes are started by a `join` fault. */
  readonly startsAtOnce: boolean;
  /** The broker config of this node only. */
  readonly settings?: Readonly<Record<string, string>>;
}

export interface TopicPlan {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly minInsyncReplicas: number;
  readonly configs: Readonly<Record<string, string>>;
}

export interface RunPlan {
  readonly seed: number;
  /** The name of the scenario from which the plan was drawn. It has no effect on the run. */
  readonly scenario?: string;
  readonly knobs: WorldKnobs;
  readonly nodes: readonly NodePlan[];
  /** The IDs of the quorum's voters. */
  readonly voters: readonly number[];
  /** The broker config that all nodes share. */
  readonly settings: Readonly<Record<string, string>>;
  readonly topics: readonly TopicPlan[];
  readonly workload: WorkloadPlan;
  /** The faults, in time order. */
  readonly faults: readonly FaultAction[];
  /** The length of the fault phase, in virtual ms. */
  readonly chaosMs: number;
  /** The probability that each fault injection point (`buggify` call) is enabled for this run. */
  readonly buggify: number;
  /** The fault injection points (`buggify` calls) that inject their fault every time they are reached. */
  readonly always?: readonly string[];
  /** The probability that a controller tick in the fault phase sidelines a random broker. Default: 0. */
  readonly wrongVerdicts?: number;
}

/** The fault kinds that can lose data held only in the page cache. */
const powerFaults: ReadonlySet<FaultKind> = new Set([
  'kill-at-effect',
  'power-cut',
  'power-cut-all',
  'failing-sync',
  'failing-write',
  'failing-database',
  'bit-rot',
  'old-image',
  'wipe',
  'damaged-database',
  'blink',
  'promote-wiped',
  'rot-epoch',
  'rot-alone',
  'rot-behind',
  'cut-and-crash',
  'fail-in-sync',
  'rot-twice',
  'rot-down',
  'cut-voter',
  'fail-in-stop',
  'cut-after-stop',
  'cut-at-roll',
  'interrupt-handover',
  'fail-followers',
]);

/** Whether this run's configuration and faults permit the loss of acknowledged records. */
export function mayLose({ settings, faults }: RunPlan): boolean {
  if (settings['unclean.leader.election.enable'] === 'true') return faults.length > 0;
  return settings['jackdaw.durability'] === 'page-cache' && faults.some(({ kind }) => powerFaults.has(kind));
}
