/** Runs operations on a release under write load, and records one row of the result table for each. */
import assert from 'node:assert/strict';
import type { ClientOptions } from '@jackdaw/client';
import { clientSecurity } from '@jackdaw/client/security';
import { Load, partitionCount, topic, type LoadReport } from './load.ts';
import type { Health, Release } from './release.ts';

/** The value that makes the chart create the load's topic. */
export const topics = [{ name: topic, partitions: partitionCount }];

export interface Row extends LoadReport {
  readonly operation: string;
  /**
   * `online` operations must not make a write wait long, and a `failover` only for a few seconds. `downtime` is expected where a
   * partition's only replica, or the quorum, stops.
   */
  readonly kind: 'online' | 'failover' | 'downtime' | 'rejected';
  /** What `cluster health` reported around the operation. */
  readonly healthNotes: readonly string[];
}

export interface Listener {
  readonly port?: number;
  readonly login?: readonly [user: string, password: string];
  /** The CA certificate, if the listener uses TLS. */
  readonly authority?: string;
}

export class Trial {
  readonly release: Release;
  readonly #load = new Load();
  readonly #onRow: (row: Row) => void;
  readonly #healthNotes: string[] = [];

  constructor(release: Release, onRow: (row: Row) => void) {
    this.release = release;
    this.#onRow = onRow;
  }

  /** Starts the load, or moves it to another listener. */
  async writeTo(listener: Listener = {}): Promise<void> {
    await this.#load.connect(clientOptions(this.release.host, listener));
  }

  async online(operation: string, action: () => Promise<unknown>): Promise<void> {
    await action();
    await this.#record(operation, 'online');
  }

  async failover(operation: string, action: () => Promise<unknown>): Promise<void> {
    await action();
    await this.#record(operation, 'failover');
  }

  /** Adds what health reports in this pod to the next row. */
  async noteHealth(moment: 'before' | 'during' | 'after', ordinal = 0): Promise<Health> {
    const health = await this.release.health(ordinal);
    const details = [...health.findings.map(({ problem }) => problem), ...health.warnings.map((text) => `at risk: ${text}`)];
    this.#healthNotes.push([`${moment}: ${health.healthy ? 'healthy' : 'unhealthy'}`, ...details].join('; '));
    return health;
  }

  async withDowntime(operation: string, action: () => Promise<unknown>): Promise<void> {
    await action();
    await this.#record(operation, 'downtime');
  }

  /** Like `withDowntime`, for an action during which writes may fail with this error, and with no other. */
  async withFailingWrites(operation: string, allowedError: RegExp, action: () => Promise<unknown>): Promise<void> {
    await action();
    await this.#record(operation, 'downtime', allowedError);
  }

  /** Expects the action to fail with this message, without changing the release's objects. */
  async rejected(operation: string, message: RegExp, action: () => Promise<unknown>): Promise<void> {
    const before = await this.release.fingerprint();
    await assert.rejects(action, message);
    assert.equal(await this.release.fingerprint(), before, `${operation} changed the release`);
    await this.#record(operation, 'rejected');
  }

  close(): Promise<void> {
    return this.#load.close();
  }

  async #record(operation: string, kind: Row['kind'], allowedError?: RegExp): Promise<void> {
    const report = await this.#load.report();
    const errors = report.errors.filter((error) => allowedError?.test(error) !== true);
    this.#onRow({ operation, kind, healthNotes: this.#healthNotes.splice(0), ...report, errors });
  }
}

function clientOptions(host: string, { port = 9092, login, authority }: Listener): ClientOptions {
  const protocol = `${login === undefined ? '' : 'SASL_'}${authority === undefined ? 'PLAINTEXT' : 'SSL'}`;
  const properties = new Map([['security.protocol', protocol]]);
  if (authority !== undefined) properties.set('ssl.truststore.certificates', authority);
  if (login !== undefined) {
    properties.set('sasl.mechanism', 'SCRAM-SHA-512').set('sasl.username', login[0]).set('sasl.password', login[1]);
  }
  return { bootstrapServers: `${host}:${port}`, ...clientSecurity(properties) };
}
