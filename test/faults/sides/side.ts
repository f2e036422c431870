/**
 * A "side" is the broker implementation under test: Jackdaw, or Apache Kafka for comparison.
 *
 * To the harness, a broker is a process with two ports and a data directory. A side prepares that directory and supplies the
 * command. Leaders, controllers and ISRs are queried through the Kafka protocol, which both support.
 */
import type { LaunchCommand } from '@jackdaw/harness';

export interface BrokerLayout {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly controllerPort: number;
  readonly dataDir: string;
  readonly outputFile: string;
}

export type SideName = 'jackdaw' | 'kafka';

export interface Side {
  readonly name: SideName;
  /** How long to wait for all brokers of a cluster to start serving. */
  readonly startTimeoutMs: number;
  /** Returns the reason why these brokers cannot run on this machine, or undefined if they can. */
  whyNot(): string | undefined;
  /** Called once per broker, before its first start. */
  prepare(plan: BrokerPlan): void;
  /** Returns the command that starts the broker on its existing data. */
  command(plan: BrokerPlan): LaunchCommand;
}

export interface BrokerPlan {
  readonly broker: BrokerLayout;
  /** The brokers that formed the cluster, which are its initial voters. */
  readonly founders: readonly BrokerLayout[];
  /** The bootstrap brokers for a broker that joins later. Null for an initial broker. */
  readonly hosts: readonly BrokerLayout[] | null;
  /** Extra settings, as "key=value" with Kafka's config names. */
  readonly settings: readonly string[];
}

/** Returns the settings of a combined broker and controller node, using only keys that both implementations support. */
export function nodeSettings({ broker, founders, hosts, settings }: BrokerPlan): string[] {
  const quorum =
    hosts === null
      ? `controller.quorum.voters=${founders.map((one) => `${one.nodeId}@${controllerOf(one)}`).join(',')}`
      : `controller.quorum.bootstrap.servers=${hosts.map(controllerOf).join(',')}`;
  return [
    `node.id=${broker.nodeId}`,
    `listeners=PLAINTEXT://${broker.host}:${broker.port},CONTROLLER://${broker.host}:${broker.controllerPort}`,
    quorum,
    `log.dirs=${broker.dataDir}`,
    ...settings,
  ];
}

function controllerOf({ host, controllerPort }: BrokerLayout): string {
  return `${host}:${controllerPort}`;
}

/** Returns this process's environment without the variables that would configure a broker. */
export function cleanEnvironment(): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(JACKDAW|KAFKA)_/.test(name)));
}
