/**
 * Resolves the host names of other nodes with the system's resolver, and logs DNS failures. Every call asks DNS, so that a
 * changed address is seen at once.
 *
 * A lookup cannot be cancelled, and occupies a thread of the pool that disk I/O uses. If the name server is silent, that lasts
 * ten seconds or more. libuv runs lookups on at most half of its threads, but queues the rest without limit, so callers share
 * the lookups of a name.
 */
import { lookup } from 'node:dns/promises';
import { errorMessageOf } from '@jackdaw/base';
import type { Notices } from '../logging/notices.ts';

export interface DnsOptions {
  readonly log?: Pick<Notices, 'info' | 'warn'>;
  /** The size of libuv's thread pool. */
  readonly threadPoolSize?: number | undefined;
  /** Replaces the system's resolver. */
  readonly lookup?: (host: string) => Promise<readonly { readonly address: string }[]>;
}

type LookupResult = { kind: 'found'; addresses: readonly string[] } | { kind: 'failed'; reason: string };

interface Host {
  /** The latest result, even if it came too late for the caller. */
  addresses: readonly string[];
  /** The callers that wait for the next result of any lookup of this name. */
  readonly waiters: Set<(result: LookupResult) => void>;
  runningLookups: number;
  lastLookupMs: number;
  lastWarningMs: number;
  isReportedFailing: boolean;
}

/** The most names to remember. The oldest is dropped first. */
export const maxRememberedNames = 4_096;
const lookupTimeoutMs = 1_500;
/** A lookup that has run for this long may have lost its query, so a new one may get a result sooner. */
const overdueMs = 500;
const warningIntervalMs = 60_000;

export class HostLookup {
  readonly #log: DnsOptions['log'];
  readonly #lookup: NonNullable<DnsOptions['lookup']>;
  /** With this many lookups running, a name that has one gets no other. That leaves threads for the names that do resolve. */
  readonly #busyLookups: number;
  readonly #hosts = new Map<string, Host>();
  #runningLookups = 0;

  constructor(options: DnsOptions) {
    this.#log = options.log;
    this.#lookup = options.lookup ?? ((host) => lookup(host, { all: true }));
    this.#busyLookups = Math.floor((options.threadPoolSize ?? 0) / 3);
  }

  /** Returns the IP addresses of a name. Rejects if DNS fails or does not respond in time. */
  async resolve(name: string): Promise<readonly string[]> {
    const host = this.#hostOf(name);
    const result = await new Promise<LookupResult>((resolve) => {
      const settle = (outcome: LookupResult): void => {
        clearTimeout(timer);
        host.waiters.delete(settle);
        resolve(outcome);
      };
      const timer = setTimeout(() => settle({ kind: 'failed', reason: `no response in ${lookupTimeoutMs} ms` }), lookupTimeoutMs);
      host.waiters.add(settle);
      const isOverdue = performance.now() - host.lastLookupMs >= overdueMs;
      if (host.runningLookups === 0 || (isOverdue && this.#runningLookups < this.#busyLookups)) void this.#run(name, host);
    });
    this.#report(name, host, result);
    // The reason is only logged. It may be ECONNREFUSED from the name server, which callers would take for a dead peer.
    if (result.kind === 'failed') throw new Error(`the DNS lookup of ${name} failed`);
    return result.addresses;
  }

  /** Returns what the name last resolved to, or nothing if it never has. */
  lastAddressesOf(name: string): readonly string[] {
    return this.#hosts.get(name)?.addresses ?? [];
  }

  async #run(name: string, host: Host): Promise<void> {
    host.lastLookupMs = performance.now();
    host.runningLookups++;
    this.#runningLookups++;
    let result: LookupResult;
    try {
      host.addresses = [...new Set((await this.#lookup(name)).map(({ address }) => address))];
      result = { kind: 'found', addresses: host.addresses };
    } catch (error) {
      result = { kind: 'failed', reason: errorMessageOf(error) };
    }
    host.runningLookups--;
    this.#runningLookups--;
    for (const settle of host.waiters) settle(result);
  }

  #report(name: string, host: Host, result: LookupResult): void {
    if (result.kind === 'found') {
      if (host.isReportedFailing) this.#log?.info({ host: name, addresses: result.addresses }, `DNS resolves ${name} again`);
      host.isReportedFailing = false;
    } else if (performance.now() - host.lastWarningMs >= warningIntervalMs) {
      host.lastWarningMs = performance.now();
      host.isReportedFailing = true;
      this.#log?.warn({ host: name, reason: result.reason, lastAddresses: host.addresses }, `DNS lookup of ${name} is failing`);
    }
  }

  #hostOf(name: string): Host {
    const host = this.#hosts.get(name) ?? {
      addresses: [],
      waiters: new Set(),
      runningLookups: 0,
      lastLookupMs: -Infinity,
      lastWarningMs: -Infinity,
      isReportedFailing: false,
    };
    remember(this.#hosts, name, host);
    return host;
  }
}

/** Adds an entry to a map of at most `maxRememberedNames` entries. */
export function remember<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.set(key, value);
  const [oldest] = map.keys();
  if (map.size > maxRememberedNames && oldest !== undefined) map.delete(oldest);
}
