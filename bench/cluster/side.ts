/**
 * A "side" is a broker implementation and configuration under benchmark, shown as one column of the results table. It defines
 * how to install, format and launch a broker. Everything else about a cluster is common to all sides (bench-cluster.ts).
 */
import type { LaunchCommand } from './broker-process.ts';

export interface NodePlan {
  readonly nodeId: number;
  readonly port: number;
  readonly controllerPort: number;
  /** The admin port, which serves the console. Null if the console is disabled. */
  readonly adminPort: number | null;
  readonly dataDir: string;
  /** The node's working directory, for its config files. */
  readonly directory: string;
  /** The settings of this node only. */
  readonly settings: readonly string[];
}

export interface ClusterPlan {
  readonly nodes: readonly NodePlan[];
  /** The first `voters` nodes are both controllers and brokers. The rest are brokers only. */
  readonly voters: number;
  /** Overrides of the side's default settings, as "key=value" with Kafka's config names. */
  readonly settings: readonly string[];
  /** Whether Jackdaw brokers load the probe that measures the event loop and takes profiles. Disabled when startup is timed. */
  readonly hasProbe: boolean;
  /** Whether profiles are taken. If so, brokers run unbundled, so that a profile can attribute time to packages. */
  readonly isProfiled: boolean;
}

export interface Side {
  /** The identifier used on the command line and in the JSON results. */
  readonly id: SideId;
  /** The column heading in the results table. */
  readonly title: string;
  readonly isPeer: boolean;
  /** Describes what has been fsynced by the time that a record is acknowledged. */
  readonly syncs: string;
  readonly startTimeoutMs: number;
  /** Downloads and verifies the side's prerequisites. Throws a BenchError with a hint on failure. */
  install(): Promise<void>;
  /** Prepares a node's storage before its first start. This counts toward the measured startup time. */
  format(node: NodePlan, plan: ClusterPlan): Promise<void>;
  command(node: NodePlan, plan: ClusterPlan): LaunchCommand;
}

export type SideId = 'jackdaw' | 'page-cache' | 'kafka' | 'kafka-fsync' | 'release';

/** Returns a node's settings, using only config keys that both Jackdaw and Kafka support. */
export function nodeSettings(node: NodePlan, { nodes, voters, settings }: ClusterPlan): string[] {
  const quorum = nodes.slice(0, voters).map(({ nodeId, controllerPort }) => `${nodeId}@127.0.0.1:${controllerPort}`);
  const isVoter = node.nodeId <= voters;
  const controller = `CONTROLLER://127.0.0.1:${node.controllerPort}`;
  return [
    `node.id=${node.nodeId}`,
    ...(isVoter ? [] : ['process.roles=broker']),
    `listeners=PLAINTEXT://127.0.0.1:${node.port},${controller}`,
    `controller.quorum.voters=${quorum.join(',')}`,
    `log.dirs=${node.dataDir}`,
    'group.initial.rebalance.delay.ms=0',
    ...settings,
    ...node.settings,
  ];
}
