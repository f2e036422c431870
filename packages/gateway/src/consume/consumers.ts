/**
 * The consumers that clients have created on this broker, by group and name. A consumer is deleted after five minutes without a
 * request, and when its user gets a new password.
 */
import { setRepeating, type Timer } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import type { HttpUser, UserClients } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { GatewayHost } from '../host.ts';
import { ConsumerInstance, type InstanceOptions } from './consumer-instance.ts';

/** Each may hold a megabyte of records from each broker, and has connections of its own. */
export const maxConsumers = 100;
export const idleMs = 5 * 60_000;
const checkMs = 10_000;

interface Entry {
  readonly instance: ConsumerInstance;
  /** Returns its Kafka client. */
  readonly release: () => void;
}

export class Consumers {
  readonly #host: GatewayHost;
  readonly #clients: UserClients;
  /** Null while it is being made. */
  readonly #entries = new Map<string, Entry | null>();
  #timer: Timer | null = null;

  constructor(host: GatewayHost, clients: UserClients) {
    this.#host = host;
    this.#clients = clients;
  }

  get size(): number {
    return this.#entries.size;
  }

  async create(options: InstanceOptions): Promise<void> {
    const key = keyOf(options);
    if (this.#entries.has(key)) {
      const message = 'Consumer with specified consumer ID already exists in the specified consumer group.';
      throw new RestError(restCodes.consumerExists, message);
    }
    if (this.#entries.size >= maxConsumers) {
      const remedy = 'delete some, or use another broker';
      throw new RestError(restCodes.busy, `this broker has ${maxConsumers} consumers over HTTP, the most it allows; ${remedy}`);
    }
    this.#entries.set(key, null);
    try {
      const { cluster, release } = await this.#borrow(options.user);
      this.#entries.set(key, { instance: new ConsumerInstance(this.#host, cluster, options), release });
    } catch (error) {
      this.#entries.delete(key);
      throw error;
    }
    this.#timer ??= setRepeating(this.#host.scheduler, checkMs, () => this.#dropIdle());
  }

  /** Throws when there is none, or when it belongs to another user. */
  find(place: { readonly group: string; readonly name: string }, { principal }: HttpUser): ConsumerInstance {
    const instance = this.#entries.get(keyOf(place))?.instance;
    const owner = instance?.options.user.principal;
    if (instance !== undefined && owner?.name === principal.name && owner.type === principal.type) return instance;
    const remedy = `send requests to its base_uri; it is deleted after ${idleMs / 60_000} minutes without a request`;
    throw new RestError(restCodes.consumerNotFound, `Consumer instance not found; ${remedy}`);
  }

  async delete(instance: ConsumerInstance): Promise<void> {
    const key = keyOf(instance.options);
    const entry = this.#entries.get(key);
    if (entry?.instance !== instance) return;
    this.#entries.delete(key);
    if (this.#entries.size === 0) {
      this.#timer?.cancel();
      this.#timer = null;
    }
    try {
      await instance.close();
    } finally {
      entry.release();
    }
  }

  endThoseOf(names: ReadonlySet<string>): void {
    this.#deleteWhere(({ options }) => names.has(options.user.principal.name));
  }

  close(): void {
    this.#deleteWhere(() => true);
  }

  #dropIdle(): void {
    const now = this.#host.clock.monotonicMs();
    this.#deleteWhere(({ usedMs, isBusy }) => !isBusy && now - usedMs >= idleMs);
  }

  #deleteWhere(isOver: (instance: ConsumerInstance) => boolean): void {
    for (const entry of [...this.#entries.values()]) {
      // Nobody waits until it has left its group.
      if (entry !== null && isOver(entry.instance)) this.delete(entry.instance).catch(() => undefined);
    }
  }

  /** A Kafka client that stays open until it is released. */
  #borrow(user: HttpUser): Promise<{ readonly cluster: Cluster; readonly release: () => void }> {
    return new Promise((resolve, reject) => {
      this.#clients
        .with(user, (cluster) => new Promise<void>((release) => resolve({ cluster, release })))
        .catch((error: unknown) => reject(error instanceof Error ? error : new Error(String(error))));
    });
  }
}

function keyOf({ group, name }: { readonly group: string; readonly name: string }): string {
  return JSON.stringify([group, name]);
}
