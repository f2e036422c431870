/**
 * Typed access to the client properties of a console producer or consumer. It remembers which properties were read, so that the
 * others can be reported.
 */
import { Cluster, type ClientOptions } from '@jackdaw/client';
import { int32Max } from '@jackdaw/protocol';
import { loadCodecs } from '../../load-codecs.ts';
import type { Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { isTuningProperty } from '../../input/client-properties.ts';
import { parseLong } from '../../input/quantities.ts';
import { connectionSettings, type ConnectionSettings } from '../../settings.ts';

export class ClientConfig {
  readonly #context: Context;
  readonly #settings: ConnectionSettings;
  /** Kafka's console tools also replace the serializers with their own. */
  readonly #used = new Set(['key.serializer', 'value.serializer', 'key.deserializer', 'value.deserializer']);

  constructor(context: Context) {
    this.#context = context;
    this.#settings = connectionSettings(context.globals, context.env);
  }

  text(name: string): string | undefined {
    this.#used.add(name);
    return this.#settings.properties.get(name)?.trim();
  }

  integer(name: string, fallback: number, min = 0): number {
    const text = this.text(name);
    return text === undefined ? fallback : parseLong(text, name, { min });
  }

  /** Capped at the largest int, because some of these durations are sent to the broker. */
  durationMs(name: string, fallback: number): number {
    return Math.min(this.integer(name, fallback), int32Max);
  }

  /** Returns one of `choices`, of which the first is the default. */
  choice<const Choice extends string>(name: string, choices: readonly [Choice, ...Choice[]]): Choice {
    const text = this.text(name) ?? choices[0];
    const found = choices.find((choice) => choice === text.toLowerCase());
    if (found === undefined) throw new UsageError(`${name}: "${text}" is not supported`, `one of ${choices.join(', ')}`);
    return found;
  }

  boolean(name: string, fallback: boolean): boolean {
    return this.text(name) === undefined ? fallback : this.choice(name, ['true', 'false']) === 'true';
  }

  /** Throws if a property is set that would change the records or their partitions. */
  reject(name: string, alternative: string): void {
    if ((this.text(name) ?? '') !== '') throw new UsageError(`the property ${name} is not supported`, alternative);
  }

  /**
   * Warns about the properties that have not been read, and runs `use` with a client. Like Kafka's clients, it connects on its
   * first request.
   */
  async withClient<T>(defaults: { clientId: string; deadlineMs: number }, use: (cluster: Cluster) => Promise<T>): Promise<T> {
    this.reject('interceptor.classes', 'remove it; Java classes cannot be loaded');
    const options: ClientOptions = {
      ...this.#settings.client,
      clientId: this.text('client.id') ?? defaults.clientId,
      deadlineMs: defaults.deadlineMs,
      requestTimeoutMs: this.durationMs('request.timeout.ms', 30_000),
      connectTimeoutMs: this.durationMs('socket.connection.setup.timeout.ms', 10_000),
      retryBackoffMs: this.durationMs('retry.backoff.ms', 100),
      metadataMaxAgeMs: this.durationMs('metadata.max.age.ms', 300_000),
      codecs: await loadCodecs(),
    };
    const unused = [...this.#settings.properties.keys()].filter((name) => isTuningProperty(name) && !this.#used.has(name));
    if (unused.length > 0) this.#context.out.warn(`these client properties have no effect here: ${unused.join(', ')}`);
    const cluster = Cluster.create(options);
    try {
      return await use(cluster);
    } finally {
      await cluster.close();
    }
  }
}
