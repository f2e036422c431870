/**
 * Manages a `jackdaw dev` cluster on the machine under test, with an in-process client and access to its files.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@jackdaw/client';
import { jackdaw, type Machine } from './machine.ts';

export const brokerIds = [1, 2, 3];

/** Settings that delete files quickly and run the log cleaner often. */
const settings = [
  'log.segment.delete.delay.ms=200',
  'log.retention.check.interval.ms=300',
  'log.cleaner.backoff.ms=200',
  'log.cleaner.min.cleanable.ratio=0.01',
];
const firstPort = 20_000;
const lastPort = 31_000;
/** Startup is retried, because another process may take a port first. */
const maxTries = 5;

export class DevCluster {
  readonly #machine: Machine;
  #port = 0;
  #client: Cluster | null = null;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** Runs a `jackdaw dev` subcommand on this cluster's directory. */
  dev(...args: string[]): Promise<string> {
    return jackdaw(this.#machine, ['dev', ...args, '--data-dir', `${this.#machine.there}/cluster`]);
  }

  async create(): Promise<void> {
    const sets = settings.flatMap((setting) => ['--set', setting]);
    for (let tries = 1; ; tries++) {
      this.#port = firstPort + 3 * Math.floor((Math.random() * (lastPort - firstPort)) / 3);
      try {
        await this.dev('up', '--detach', '--brokers', String(brokerIds.length), '--port', String(this.#port), ...sets);
        return;
      } catch (error) {
        if (tries === maxTries || !String(error).includes('PORT_IN_USE')) throw error;
      }
    }
  }

  /** Runs any other `jackdaw` command against this cluster. */
  jackdaw(args: readonly string[], input?: string): Promise<string> {
    return jackdaw(this.#machine, [...args, '-b', this.#bootstrap], input);
  }

  async client(): Promise<Cluster> {
    this.#client ??= await Cluster.connect({ bootstrapServers: this.#bootstrap, deadlineMs: 30_000 });
    return this.#client;
  }

  async closeClient(): Promise<void> {
    await this.#client?.close();
    this.#client = null;
  }

  get #bootstrap(): string {
    return brokerIds.map((_id, index) => `127.0.0.1:${this.#port + index}`).join(',');
  }

  /** Lists a directory under the cluster's data directory. Empty if it does not exist. */
  list(path = '.'): string[] {
    const directory = join(this.#machine.here, 'cluster', path);
    return existsSync(directory) ? readdirSync(directory) : [];
  }

  read(path: string): string {
    return readFileSync(join(this.#machine.here, 'cluster', path), 'utf8');
  }
}
