/**
 * Gives the console access to this broker's schema registry, for its pages and for decoding records. Every lookup runs as the
 * console's user.
 */
import type { ConsoleUser, SchemaAccess } from '@jackdaw/console';
import { ApiError, ownerOf } from '@jackdaw/http';
import type { StoredSchema } from '@jackdaw/schemas';
import type { ConsoleBroker } from './console-broker.ts';
import type { ConversionThread } from './conversion-thread.ts';

type Broker = Pick<ConsoleBroker, 'features' | 'clock' | 'access'>;

/** Lookups are repeated after this time, or when an ACL changes. Misses are cached too: numeric keys look like schema ids. */
const recheckMs = 5_000;
const maxCacheEntries = 200;

export function consoleSchemas(broker: Broker, conversions: ConversionThread): SchemaAccess {
  const { registry } = broker.features;
  const codecs = new Codecs(broker, conversions);
  return {
    ask: async (request, user) => (await registry.get()).execute(request, registry.callerOf(user)),
    decode: (bytes, user) => codecs.decode(bytes, user),
  };
}

interface CacheEntry {
  /** Null if the schema does not exist or the user may not read it. */
  readonly schema: StoredSchema | null;
  readonly expiresMs: number;
  readonly aclVersion: number;
}

class Codecs {
  readonly #broker: Broker;
  readonly #conversions: ConversionThread;
  /** Keyed by user and schema id, oldest first. */
  readonly #cache = new Map<string, CacheEntry>();

  constructor(broker: Broker, conversions: ConversionThread) {
    this.#conversions = conversions;
    this.#broker = broker;
  }

  async decode(bytes: Uint8Array, user: ConsoleUser): Promise<{ schemaId: number; json: string } | null> {
    // Loaded lazily, for the first record that may have a schema.
    const { schemaIdOf } = await import('@jackdaw/schemas');
    const schemaId = schemaIdOf(bytes);
    if (schemaId === null) return null;
    try {
      const schema = await this.#schemaOf(schemaId, user);
      if (schema === null) return null;
      const { bytes: json } = await this.#conversions.run({ schema, to: 'read', bytes }, ownerOf(user));
      return json === null ? null : { schemaId, json: Buffer.from(json).toString() };
    } catch {
      // The bytes may only resemble the schema wire format, or the registry may be unavailable. The page then shows them raw.
      return null;
    }
  }

  async #schemaOf(id: number, user: ConsoleUser): Promise<StoredSchema | null> {
    const key = JSON.stringify([user.principal.type, user.principal.name, user.address, id]);
    const nowMs = this.#broker.clock.monotonicMs();
    const { aclVersion } = this.#broker.access;
    const known = this.#cache.get(key);
    if (known !== undefined && known.expiresMs > nowMs && known.aclVersion === aclVersion) return known.schema;
    const schema = await this.#readableSchema(id, user);
    this.#cache.delete(key);
    this.#cache.set(key, { schema, expiresMs: nowMs + recheckMs, aclVersion });
    const oldest = this.#cache.keys().next().value;
    if (this.#cache.size > maxCacheEntries && oldest !== undefined) this.#cache.delete(oldest);
    return schema;
  }

  /** Denials are not audited, because the user did not request the schema and the bytes may only resemble a schema id. */
  async #readableSchema(id: number, user: ConsoleUser): Promise<StoredSchema | null> {
    const { registry } = this.#broker.features;
    const caller = registry.callerOf(user);
    try {
      return await (await registry.get()).schemaOf(id, { may: (right, subject) => caller.may(right, subject) });
    } catch (error) {
      if (error instanceof ApiError && error.status === 403) return null;
      throw error;
    }
  }
}
