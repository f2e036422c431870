/**
 * Runs client libraries as child processes, and measures how long each of them pauses.
 *
 * A driver takes the arguments BOOTSTRAP SOURCE TARGET GROUP TRANSACTIONAL_ID [SETTING=VALUE…], and plays three roles with a
 * separate client for each:
 *
 * - `produce` sends "GROUP produce N" to each partition of TARGET every 500 ms, without waiting for earlier records;
 * - `consume` reads SOURCE as the only member of GROUP, with the library's default offset commits;
 * - `transact` commits "GROUP transact N" to all partitions of TARGET, and starts a new producer after an error.
 *
 * It prints "ROLE PARTITION N ok" or "… error" for each result. For a consumer, N is the offset.
 */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expectDefined } from '@jackdaw/base';
import { TestProcess } from '@jackdaw/harness';
import { driverSources } from '../../test/clients/matrix/cache.ts';
import type { Command } from '../../test/clients/matrix/client.ts';
import { installFranzPauses } from '../../test/clients/matrix/clients/go.ts';
import { installConfluentDriver } from '../../test/clients/matrix/clients/python.ts';
import { installJava, javaArguments } from '../../test/peer/java.ts';
import { longestGapMs } from './pauses.ts';
import { partitions } from './probe.ts';

export const roles = ['produce', 'consume', 'transact'] as const;
export type Role = (typeof roles)[number];

export type DriverCommand = Omit<Command, 'runtime'>;

export interface Driver {
  readonly name: string;
  readonly command: DriverCommand;
  /** Empty for the library's defaults. */
  readonly settings: readonly string[];
}

interface Library {
  readonly name: string;
  readonly install: () => DriverCommand | Promise<DriverCommand>;
  /** The settings that docs/start/clients.md recommends against a silent machine. */
  readonly tuning: readonly string[];
}

export const librdkafkaVersion = '2.16.2';
const nodeDriver = fileURLToPath(new URL('../../test/clients/matrix/drivers/pauses.js', import.meta.url));

export const libraries: readonly Library[] = [
  {
    name: 'java',
    install: () => installJavaDriver('Pauses.java'),
    tuning: ['request.timeout.ms=5000', 'socket.connection.setup.timeout.ms=2000'],
  },
  {
    name: 'librdkafka',
    install: () => installConfluentDriver(librdkafkaVersion, 'pauses.py'),
    tuning: ['socket.timeout.ms=5000', 'socket.connection.setup.timeout.ms=2000'],
  },
  {
    name: 'kafkajs',
    install: () => ({ file: process.execPath, args: [nodeDriver, 'kafkajs'] }),
    tuning: ['requestTimeout=5000', 'metadataMaxAge=3000', 'maxWaitTimeInMs=1000'],
  },
  {
    name: 'franz-go',
    install: () => installFranzPauses('1.22.6'),
    tuning: ['RequestTimeoutOverhead=2s', 'ProduceRequestTimeout=3s', 'FetchMaxWait=1s', 'DialTimeout=2s', 'MetadataMinAge=1s'],
  },
  { name: 'jackdaw', install: () => ({ file: process.execPath, args: [nodeDriver, 'jackdaw'] }), tuning: [] },
];

export function installJavaDriver(source: string): DriverCommand {
  installJava();
  return { file: 'java', args: ['-XX:TieredStopAtLevel=1', ...javaArguments('tool', join(driverSources, 'java', source), [])] };
}

export interface LoadTarget {
  readonly bootstrap: string;
  readonly source: string;
  readonly target: string;
  readonly groupId: string;
  readonly transactionalId: string;
}

/** The progress of one role in one partition. */
interface Progress {
  readonly timesMs: number[];
  next: number;
  /** The outcomes of records that overtook an earlier one. They count as progress only once that one has settled. */
  readonly early: Map<number, boolean>;
}

export class ClientLoad {
  readonly driver: Driver;
  readonly process: TestProcess;
  /** "PARTITION VALUE" of each acknowledged record. */
  readonly acknowledged: string[] = [];
  readonly #groupId: string;
  readonly #errors: { readonly role: Role; readonly atMs: number }[] = [];
  readonly #progress = { produce: partitions.map(newProgress), consume: partitions.map(newProgress), transact: [newProgress()] };

  constructor(driver: Driver, { bootstrap, source, target, groupId, transactionalId }: LoadTarget) {
    this.driver = driver;
    this.#groupId = groupId;
    const { file, args, env } = driver.command;
    const allArgs = [...args, bootstrap, source, target, groupId, transactionalId, ...driver.settings];
    this.process = new TestProcess({ file, args: allArgs, env: { ...process.env, ...env } }, { name: driver.name });
    const input = expectDefined(this.process.child.stdout, 'the output is piped');
    createInterface({ input }).on('line', (line) => this.#onLine(line));
  }

  /** The longest time without progress in any partition. Infinite if the role is still stalled at `toMs`. */
  pauseMs(role: Role, fromMs: number, toMs: number): number {
    return Math.max(...this.#progress[role].map(({ timesMs }) => longestGapMs(timesMs, fromMs, toMs)));
  }

  hasProgressed(role: Role, fromMs: number, toMs: number): boolean {
    return this.#progress[role].every(({ timesMs }) => timesMs.some((atMs) => atMs > fromMs && atMs <= toMs));
  }

  /** The number of errors that reached the application. */
  errorsSince(role: Role, fromMs: number): number {
    return this.#errors.filter((error) => error.role === role && error.atMs > fromMs).length;
  }

  #onLine(line: string): void {
    const [name, partition, number, outcome] = line.split(' ');
    const role = roles.find((one) => one === name);
    if (role === undefined) return;
    const [n, isOk, atMs] = [Number(number), outcome === 'ok', performance.now()];
    if (!isOk) this.#errors.push({ role, atMs });
    const progress = this.#progress[role][Number(partition)];
    if (progress === undefined) return;
    if (role === 'consume') {
      // A record that is delivered again is no progress.
      if (!isOk || n < progress.next) return;
      progress.next = n;
    } else if (isOk) {
      for (const written of role === 'produce' ? [partition] : partitions)
        this.acknowledged.push(`${written} ${this.#groupId} ${role} ${n}`);
    }
    progress.early.set(n, isOk);
    while (progress.early.has(progress.next)) {
      if (progress.early.get(progress.next) === true) progress.timesMs.push(atMs);
      progress.early.delete(progress.next++);
    }
  }
}

function newProgress(): Progress {
  return { timesMs: [], next: 0, early: new Map() };
}
