/**
 * The connections through which a broker reads source clusters for clients that verify a mirror. They are separate from the
 * mirror's own connections, so they work while the mirror is paused and cannot delay it.
 *
 * A request has its session to itself, so that a timeout can stop the request's work by closing the connection.
 */
import type { Timer } from '@jackdaw/base';
import { TimeoutError, type ClientPlatform, type Cluster } from '@jackdaw/client';
import type { MirrorDefinition } from './definition.ts';
import type { Connect } from './host.ts';

export interface MirrorSource {
  readonly definition: MirrorDefinition;
  readonly connect: Connect;
}

interface IdleSession {
  readonly definition: MirrorDefinition;
  readonly cluster: Cluster;
  readonly expiry: Timer;
}

/** The maximum number of concurrent requests on one broker, and of idle connections. */
export const maxSourceSessions = 4;
const maxTimeoutMs = 60_000;
const idleMs = 5_000;

export class SourceSessions {
  readonly #platform: ClientPlatform;
  readonly #idle = new Set<IdleSession>();
  readonly #running = new Set<(reason: Error) => void>();

  constructor(platform: ClientPlatform) {
    this.#platform = platform;
  }

  get isFull(): boolean {
    return this.#running.size >= maxSourceSessions;
  }

  /** Runs `read` with a connection to the source. `read` is passed the timeout that applies, which may be less than requested. */
  async run<T>(source: MirrorSource, requestedMs: number, read: (cluster: Cluster, timeoutMs: number) => Promise<T>): Promise<T> {
    const timeoutMs = Math.min(Math.max(1, requestedMs), maxTimeoutMs);
    let abort: (reason: Error) => void = () => undefined;
    const aborted = new Promise<never>((_resolve, reject) => (abort = reject));
    const timer = this.#platform.scheduler.setTimer(timeoutMs, () =>
      abort(new TimeoutError(`the source cluster did not respond within ${timeoutMs} ms`)),
    );
    this.#running.add(abort);
    const connecting = this.#connect(source);
    try {
      const cluster = await Promise.race([connecting, aborted]);
      const result = await Promise.race([read(cluster, timeoutMs), aborted]);
      this.#keep(source.definition, cluster);
      return result;
    } catch (error) {
      connecting.then((cluster) => cluster.close()).catch(() => undefined);
      throw error;
    } finally {
      timer.cancel();
      this.#running.delete(abort);
    }
  }

  close(): void {
    for (const abort of this.#running) abort(new Error('the broker is shutting down'));
    for (const session of this.#idle) void this.#take(session).close();
  }

  /**
   * Reuses an idle connection for the same mirror definition, or opens a new one. A config change replaces the definition, so a
   * connection with outdated credentials is never reused.
   */
  #connect({ definition, connect }: MirrorSource): Promise<Cluster> {
    const session = [...this.#idle].find((one) => one.definition === definition);
    return session === undefined ? connect() : Promise.resolve(this.#take(session));
  }

  #keep(definition: MirrorDefinition, cluster: Cluster): void {
    const [oldest] = this.#idle;
    if (oldest !== undefined && this.#idle.size >= maxSourceSessions) void this.#take(oldest).close();
    const expiry = this.#platform.scheduler.setTimer(idleMs, () => void this.#take(session).close());
    const session: IdleSession = { definition, cluster, expiry };
    this.#idle.add(session);
  }

  #take(session: IdleSession): Cluster {
    this.#idle.delete(session);
    session.expiry.cancel();
    return session.cluster;
  }
}
