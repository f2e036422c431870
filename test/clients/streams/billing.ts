/**
 * Runs instances of Billing.java, writes their input and verifies their output.
 */
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Consumer, fetchOffsets, Producer, type Cluster } from '@jackdaw/client';
import { HopelessError, retryUntil } from '@jackdaw/harness';
import type { FaultCluster } from '../../faults/cluster.ts';
import { kafkaLibraries } from '../../peer/java.ts';

export const groupId = 'billing';
export const jvmFlags = ['-Xmx256M', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
/** The partition counts differ, so the repartition topic must take that of the customers. */
export const partitionCounts = { orders: 2, customers: 3, invoices: 3 };

const customers = 10;
/** A timeout that only a failure can reach, even on a busy machine. */
const timeoutMs = 240_000;

interface Instance {
  readonly child: ChildProcess;
  lastLine: string;
}

export class Billing {
  readonly #brokers: FaultCluster;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #instances = new Map<string, Instance>();
  #orders = 0;

  constructor(brokers: FaultCluster, cluster: Cluster) {
    this.#brokers = brokers;
    this.#cluster = cluster;
    this.#producer = new Producer(cluster);
    // A signal may end this process before `close` runs.
    process.once('exit', () => {
      for (const { child } of this.#instances.values()) child.kill('SIGKILL');
    });
  }

  async prepare(): Promise<void> {
    const source = fileURLToPath(new URL('../../../../test/clients/streams/Billing.java', import.meta.url));
    await promisify(execFile)('javac', ['-nowarn', '-cp', kafkaLibraries(), '-d', this.#brokers.directory, source]);
    for (const [name, partitions] of Object.entries(partitionCounts)) await this.#brokers.createTopic(name, { partitions });
    for (let i = 0; i < customers; i++) await this.#producer.send({ topic: 'customers', key: `c${i}`, value: `name of c${i}` });
  }

  start(name: string, protocol: 'streams' | 'classic' = 'streams'): void {
    const { directory, bootstrap } = this.#brokers;
    const log = join(directory, `${name}.log`);
    const args = [
      '-cp',
      `${directory}:${kafkaLibraries()}`,
      'Billing',
      bootstrap.join(','),
      protocol,
      name,
      join(directory, name),
    ];
    // RocksDB unpacks its library into the temporary directory, and a killed process leaves it there.
    const child = spawn('java', [...jvmFlags, `-Djava.io.tmpdir=${directory}`, ...args], {
      stdio: ['ignore', 'pipe', openSync(log, 'a')],
    });
    const instance = { child, lastLine: '' };
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      appendFileSync(log, text);
      instance.lastLine = text.trimEnd().split('\n').at(-1) ?? '';
    });
    this.#instances.set(name, instance);
  }

  async stop(name: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#instances.get(name)?.child;
    this.#instances.delete(name);
    if (child?.exitCode === null && child.signalCode === null && child.kill(signal)) await once(child, 'exit');
  }

  async close(): Promise<void> {
    await Promise.all([...this.#instances.keys()].map((name) => this.stop(name, 'SIGKILL')));
    await this.#producer.close();
  }

  /** Waits for a condition, and fails at once if an instance has exited by itself. */
  async until(what: string, isTrue: () => Promise<boolean> | boolean): Promise<void> {
    const check = async (): Promise<boolean> => {
      for (const [name, { child }] of this.#instances) {
        if (child.exitCode !== null) throw new HopelessError(`instance ${name} has exited; see ${name}.log`);
      }
      return isTrue();
    };
    await retryUntil(what, check, { timeoutMs });
    console.log(what);
  }

  /** Waits until every instance would route interactive queries to the running instances. */
  async untilHostsAreKnown(): Promise<void> {
    const hosts = [...this.#instances.keys()].sort().map((name) => `${name}.invalid`);
    const expected = `${partitionCounts.orders + 2 * partitionCounts.customers} partitions at [${hosts.join(', ')}]`;
    await this.until(`every instance sees ${expected}`, () =>
      [...this.#instances.values()].every((one) => one.lastLine === expected),
    );
  }

  /** Writes orders throughout the step, and until the application has committed some that were written after it. */
  async whileOrdering(step: () => Promise<void>): Promise<void> {
    const done = new AbortController();
    const write = async (): Promise<void> => {
      while (!done.signal.aborted) {
        await Promise.all(Array.from({ length: customers }, () => this.#order()));
        await sleep(100);
      }
    };
    const waitForProgress = async (): Promise<void> => {
      const written = this.#orders;
      await this.until('new orders are committed', async () => (await this.#committedOrders()) > written);
    };
    const run = async (): Promise<void> => {
      try {
        await waitForProgress();
        await step();
        await waitForProgress();
      } finally {
        done.abort();
      }
    };
    await Promise.all([write(), run()]);
  }

  /** Waits until all orders are processed, and checks that each produced exactly one invoice. */
  async expectExactInvoices(): Promise<void> {
    const consumer = new Consumer(this.#cluster, { maxWaitMs: 100, isolationLevel: 'read_committed' });
    const length = partitionCounts.invoices;
    consumer.assign(Array.from({ length }, (_, partition) => ({ topic: 'invoices', partition, start: 'earliest' as const })));
    const invoices = new Map(Array.from({ length: customers }, (_, i): [string, string[]] => [`c${i}`, []]));
    const poll = async (): Promise<number> => {
      const records = await consumer.poll(1_000);
      for (const { key, value } of records)
        invoices.get(Buffer.from(key ?? []).toString())?.push(Buffer.from(value ?? []).toString());
      return records.length;
    };
    const each = this.#orders / customers;
    await this.until(`all ${this.#orders} orders have an invoice`, async () => {
      const isIdle = (await poll()) === 0;
      return (
        isIdle && [...invoices.values()].every((list) => list.length >= each) && (await this.#committedOrders()) === this.#orders
      );
    });
    await consumer.close();
    for (const [customer, list] of invoices) {
      assert.deepEqual(
        list,
        Array.from({ length: each }, (_, i) => `name of ${customer} #${i + 1}`),
      );
    }
  }

  async #order(): Promise<void> {
    const order = this.#orders++;
    await this.#producer.send({ topic: 'orders', key: `o${order}`, value: `c${order % customers}` });
  }

  async #committedOrders(): Promise<number> {
    const offsets = await fetchOffsets(this.#cluster, groupId);
    return offsets.reduce((sum, { topic, offset }) => sum + (topic === 'orders' ? offset : 0), 0);
  }
}
