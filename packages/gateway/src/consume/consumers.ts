/**
 * Tracks the REST consumers on this broker, by group and name.
 *
 * A consumer is deleted after an idle timeout, or when its user is deleted, changes password or loses the group ACL. It is also
 * deleted when the bearer token of its latest request expires, so a client keeps it by switching to a new token in time.
 *
 * The number of consumers is limited, and one user may create all of them. At the limit, a user who has less than an equal share
 * can still create one, which evicts the newest consumer of the user who has the most.
 */
import { formatAmount, limitTable, setRepeating, type FairBudget, type Timer } from '@jackdaw/base';
import { ownerOf, principalKey, unavailable, type HttpUser, type RequestScope, type UserClients } from '@jackdaw/http';
import { groupDenial } from '../http/authorization.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { GatewayHost } from '../host.ts';
import type { PrefetchBuffers } from '../records/prefetch-buffers.ts';
import { ConsumerInstance, type InstanceOptions } from './consumer-instance.ts';

const checkMs = 2_000;

interface Entry {
  readonly instance: ConsumerInstance;
  /** Releases the consumer's Kafka client and slot. */
  readonly release: () => void;
  /** When the bearer token of the latest request expires, or Infinity for other kinds of login. */
  expiresMs: number;
}

export class Consumers {
  readonly #host: GatewayHost;
  readonly #clients: UserClients;
  readonly #prefetch: PrefetchBuffers;
  readonly #slots: FairBudget;
  /** An entry is null while its consumer is being created. */
  readonly #entries = new Map<string, Entry | null>();
  #timer: Timer | null = null;

  constructor(host: GatewayHost, clients: UserClients, prefetch: PrefetchBuffers, slots: FairBudget) {
    this.#prefetch = prefetch;
    this.#host = host;
    this.#slots = slots;
    this.#clients = clients;
  }

  get size(): number {
    return this.#entries.size;
  }

  async create(options: InstanceOptions, scope: RequestScope): Promise<void> {
    // Authorize first, so that a user without the ACL cannot find out which consumers exist.
    const denial = groupDenial(this.#host, options);
    if (denial !== null) throw denial;
    const key = keyOf(options);
    if (this.#entries.has(key)) {
      const existing = this.#entries.get(key)?.instance;
      // The owner has probably restarted after a crash. Its next request would otherwise commit the batch that it has lost.
      if (existing?.options.source.autoCommit === true && principalKey(existing.options.user) === principalKey(options.user))
        existing.inTurn(() => Promise.resolve(existing.repeatUnprocessed())).catch(() => undefined);
      const message = 'Consumer with specified consumer ID already exists in the specified consumer group.';
      throw new RestError(restCodes.consumerExists, message);
    }
    const owner = ownerOf(options.user);
    const slot = this.#slots.open(owner, () => this.#deleteWhere((instance) => instance.options === options));
    if (!slot.tryGrow(1)) throw this.#tooMany(owner);
    this.#entries.set(key, null);
    try {
      const { cluster, release: releaseClient } = await this.#clients.borrow(options.user);
      const release = (): void => {
        releaseClient();
        slot.release();
      };
      if (scope.signal.aborted || slot.amount === 0) {
        release();
        scope.signal.throwIfAborted();
        throw this.#tooMany(owner);
      }
      const instance = new ConsumerInstance({ host: this.#host, cluster, prefetch: this.#prefetch }, options);
      this.#entries.set(key, { instance, release, expiresMs: options.user.expiresMs ?? Infinity });
    } catch (error) {
      slot.release();
      this.#entries.delete(key);
      throw error;
    }
    this.#timer ??= setRepeating(this.#host.scheduler, checkMs, () => this.#deleteExpired());
  }

  /** Looks up a consumer. Throws if it does not exist or belongs to another user. Renews the consumer's login. */
  find(id: { readonly group: string; readonly name: string }, user: HttpUser): ConsumerInstance {
    const { principal, expiresMs = Infinity } = user;
    const entry = this.#entries.get(keyOf(id)) ?? null;
    const owner = entry?.instance.options.user.principal;
    if (entry !== null && owner?.name === principal.name && owner.type === principal.type) {
      // The consumer's Kafka client has the groups of the first token, so a token with other groups must not keep it alive.
      if (principalKey(user) !== principalKey(entry.instance.options.user)) {
        this.#deleteWhere((instance) => instance === entry.instance);
        throw new RestError(restCodes.consumerNotFound, "Consumer instance not found; the user's groups changed, so recreate it");
      }
      entry.expiresMs = expiresMs;
      return entry.instance;
    }
    const { key } = limitTable.httpConsumerIdleTime;
    const idleTime = formatAmount(this.#host.limits.valueOf('httpConsumerIdleTime'), 'ms');
    const remedy = `send requests to its base_uri; it is deleted after ${idleTime} without a request (${key})`;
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

  #tooMany(owner: string): Error {
    const usage = `${owner} has ${this.#slots.usedBy(owner)} HTTP consumers; delete some, or use another broker`;
    return unavailable(`${usage}. ${this.#host.limits.explain('httpConsumers')}`);
  }

  #deleteExpired(): void {
    const now = this.#host.clock.monotonicMs();
    const idleMs = this.#host.limits.valueOf('httpConsumerIdleTime');
    this.#deleteWhere(({ usedMs, isBusy }) => !isBusy && now - usedMs >= idleMs);
    this.#deleteWhere((_instance, { expiresMs }) => now >= expiresMs);
    this.#deleteWhere(({ options }) => groupDenial(this.#host, options) !== null);
  }

  #deleteWhere(isOver: (instance: ConsumerInstance, entry: Entry) => boolean): void {
    for (const entry of [...this.#entries.values()]) {
      // Do not wait for the consumer to leave its group.
      if (entry !== null && isOver(entry.instance, entry)) this.delete(entry.instance).catch(() => undefined);
    }
  }
}

function keyOf({ group, name }: { readonly group: string; readonly name: string }): string {
  return JSON.stringify([group, name]);
}
