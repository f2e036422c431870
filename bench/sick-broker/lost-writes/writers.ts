/**
 * Runs producers without idempotence as child processes, and collects their acknowledgements.
 *
 * A driver takes the arguments BOOTSTRAP TOPIC ACKS PERIOD_MS. It sends the value N to each of the topic's three partitions N
 * periods after its start, and prints "PARTITION N ok" or "PARTITION N error" for each result.
 */
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expectDefined } from '@jackdaw/base';
import { TestProcess } from '@jackdaw/harness';
import { installConfluentDriver } from '../../../test/clients/matrix/clients/python.ts';
import { installJavaDriver, librdkafkaVersion, type DriverCommand } from '../client-loads.ts';
import { partitions } from '../probe.ts';

export type Acks = '1' | 'all';

export interface Driver {
  readonly name: string;
  readonly command: DriverCommand;
}

/** A higher rate saturates two cores during the restarts, when six producers run. */
export const periodMs = 20;

export async function installDrivers(): Promise<Driver[]> {
  const nodeDriver = fileURLToPath(new URL('../../../test/clients/matrix/drivers/writes.js', import.meta.url));
  return [
    { name: 'java', command: installJavaDriver('Writes.java') },
    { name: 'librdkafka', command: await installConfluentDriver(librdkafkaVersion, 'writes.py') },
    { name: 'kafkajs', command: { file: process.execPath, args: [nodeDriver] } },
  ];
}

export class Writer {
  readonly client: string;
  readonly topic: string;
  readonly acks: Acks;
  readonly process: TestProcess;
  /** The acknowledged values of each partition. */
  readonly acknowledged: readonly string[][] = partitions.map(() => []);
  /** The number of records whose error reached the application. */
  errors = 0;
  readonly #lastAckAtMs = partitions.map(() => -Infinity);

  constructor({ name, command }: Driver, bootstrap: string, topic: string, acks: Acks) {
    this.client = name;
    this.topic = topic;
    this.acks = acks;
    const args = [...command.args, bootstrap, topic, acks, String(periodMs)];
    this.process = new TestProcess({ file: command.file, args, env: { ...process.env, ...command.env } }, { name });
    const input = expectDefined(this.process.child.stdout, 'the output is piped');
    createInterface({ input }).on('line', (line) => this.#onLine(line));
  }

  /** Waits until every partition has acknowledged another record. */
  async waitForProgress(): Promise<void> {
    const sinceMs = performance.now();
    await this.process.whenReady(() => this.#lastAckAtMs.every((atMs) => atMs > sinceMs), { timeoutMs: 180_000 });
  }

  #onLine(line: string): void {
    const [partition, value = '', outcome] = line.split(' ');
    if (outcome === 'error') this.errors++;
    if (outcome !== 'ok') return;
    expectDefined(this.acknowledged[Number(partition)], 'the driver names a partition').push(value);
    this.#lastAckAtMs[Number(partition)] = performance.now();
  }
}
