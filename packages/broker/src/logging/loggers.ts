/**
 * The loggers of one broker: who tells what, under the names that Kafka 4 has for the same, so that `kafka-configs
 * --entity-type broker-loggers` and what guides say of it work here (KIP-412).
 *
 * A logger without a level of its own has that of the nearest name above it (`kafka`, `org.apache.kafka`), at the top that of
 * `root`. Levels live in the process and are gone with it, as in Kafka.
 */
import type { Logger } from './logger.ts';

/** What each logger tells. A line belongs to one of them. */
export const loggerNames = {
  /** Who was refused what, and by which rule: the audit log. */
  authorizer: 'kafka.authorizer.logger',
  /** Changes of in-sync replicas. */
  isr: 'kafka.cluster.Partition',
  /** Connections that are refused or closed, and requests that end them. */
  network: 'kafka.network.SocketServer',
  /** Transactional producers. */
  transactions: 'kafka.coordinator.transaction.TransactionCoordinator',
  /** Each request, at the debug level. */
  requests: 'kafka.request.logger',
  /** The start, the stop, and what is told by nobody else. */
  broker: 'kafka.server.BrokerServer',
  /** Requests that failed for a reason of the broker's. */
  failedRequests: 'kafka.server.KafkaApis',
  /** Replicas that are truncated, damaged, removed, or cannot follow. */
  replicas: 'kafka.server.ReplicaManager',
  /** What the active controller decides. */
  controller: 'org.apache.kafka.controller',
  /** Consumer groups. */
  groups: 'org.apache.kafka.coordinator.group.GroupCoordinatorService',
  /** Elections and terms of the quorum. */
  quorum: 'org.apache.kafka.raft.KafkaRaftClient',
  /** Turns of the event loop that took long: none of Kafka's. */
  eventLoop: 'jackdaw.EventLoop',
  cleaner: 'org.apache.kafka.storage.internals.log.LogCleaner',
  /** Partitions that get another leader, at the debug level. */
  leaders: 'state.change.logger',
} as const;

export type LoggerKind = keyof typeof loggerNames;

const rootName = 'root';
const parents = ['kafka', 'org.apache.kafka'];
/** From the least severe to nothing at all. */
const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'];
/** As Kafka ships it: a line for each request only where somebody has asked for just that. */
const quietest: ReadonlyMap<string, string> = new Map([[loggerNames.requests, 'warn']]);

export class Loggers {
  readonly #root: Logger;
  /** By name. */
  readonly #loggers: ReadonlyMap<string, Logger>;
  /** Levels that were set at run time; that of the root is in its logger. */
  readonly #own = new Map<string, string>();

  constructor(root: Logger) {
    this.#root = root;
    // Audit lines carry their logger's name, so that a log collector can separate them from the rest.
    const bindingsOf = (name: string): object => (name === loggerNames.authorizer ? { logger: name } : {});
    this.#loggers = new Map(Object.values(loggerNames).map((name) => [name, root.child(bindingsOf(name))]));
    this.#apply();
  }

  of(kind: LoggerKind): Logger {
    return this.#loggers.get(loggerNames[kind]) ?? this.#root;
  }

  /** All names that have a level, in order. */
  get names(): string[] {
    return [rootName, ...parents, ...this.#loggers.keys()].toSorted();
  }

  /** In small letters; `silent` is none. */
  levelOf(name: string): string {
    if (name === rootName) return this.#root.level;
    const own = this.#own.get(name);
    if (own !== undefined) return own;
    const parent = parents.find((candidate) => name.startsWith(`${candidate}.`)) ?? rootName;
    const inherited = this.levelOf(parent);
    const least = quietest.get(name) ?? inherited;
    return levels.indexOf(least) > levels.indexOf(inherited) ? least : inherited;
  }

  /** null takes the logger's own level away; the root keeps its. */
  setLevel(name: string, level: string | null): void {
    if (name === rootName) this.#root.level = level ?? this.#root.level;
    else if (level === null) this.#own.delete(name);
    else this.#own.set(name, level);
    this.#apply();
  }

  #apply(): void {
    for (const [name, logger] of this.#loggers) logger.level = this.levelOf(name);
  }
}
