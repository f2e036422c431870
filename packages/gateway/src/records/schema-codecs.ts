/**
 * Finds the schemas that requests and records name, and converts data with them, for the gateway and the console. Every lookup
 * runs as the user of the request. Results are cached for each user, until an ACL changes or `recheckMs` has passed.
 */
import { createHash } from 'node:crypto';
import { expectDefined } from '@jackdaw/base';
import { ApiError, ownerOf, type HttpUser } from '@jackdaw/http';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { GatewayHost } from '../host.ts';
import { DataConverter, textOf, type ConversionTask } from './data-conversion.ts';

/** A schema to register under the subject if it is not registered yet. */
export interface SchemaText {
  readonly subject: string;
  readonly type: SchemaType;
  readonly text: string;
}

type Host = Pick<GatewayHost, 'schemas' | 'clock' | 'convertLarge'>;

interface CacheEntry {
  readonly schema: Promise<StoredSchema | null>;
  readonly expiresMs: number;
  readonly aclVersion: number;
}

/** The state that all requests share. */
interface Shared {
  readonly converter: DataConverter;
  /** The cached lookups by user and query, oldest first. */
  readonly cache: Map<string, CacheEntry>;
}

const maxCacheEntries = 500;
const maxUnhashedLength = 300;
/** Short, because a schema can be deleted permanently, and an import can then give its id to another schema. */
const recheckMs = 1_000;
/** Longer, because each repeated denial is written to the audit log. */
const deniedRecheckMs = 10_000;

export class SchemaCodecs {
  readonly #host: Host;
  readonly #user: HttpUser | null;
  readonly #userKey: string;
  readonly #shared: Shared;
  /** The lookups that were denied for this request. Caching them avoids a registry query for every record of a stream. */
  readonly #denied = new Map<string, CacheEntry>();

  constructor(
    host: Host,
    user: HttpUser | null = null,
    shared: Shared = { converter: new DataConverter('quick'), cache: new Map() },
  ) {
    this.#host = host;
    this.#user = user;
    this.#userKey = JSON.stringify([user?.principal.type, user?.principal.name, user?.address]);
    this.#shared = shared;
  }

  /** Creates the instance for one request. */
  forUser(user: HttpUser): SchemaCodecs {
    return new SchemaCodecs(this.#host, user, this.#shared);
  }

  /**
   * Returns null if the id or GUID is not registered. `subject` selects the context of an id. Rejects with 40301 if the user may
   * not read the schema.
   */
  withId(id: number | string, subject: string): Promise<StoredSchema | null> {
    return this.#cached(`id ${id} ${keyOf(subject)}`, (user) => this.#host.schemas.schemaOf(id, subject, user));
  }

  async withText({ subject, type, text }: SchemaText): Promise<StoredSchema> {
    const { schemas } = this.#host;
    const schema = await this.#cached(`text ${type} ${keyOf(text)} ${keyOf(subject)}`, async (user) => {
      const id = await schemas.idFor(subject, { type, text, references: [] }, user);
      return (await schemas.schemaOf(id, subject, user)) ?? unknownSchema(id);
    });
    return schema ?? unknownSchema(null);
  }

  /** Returns null if the subject has no such version. */
  async versionOf(subject: string, version: number | 'latest'): Promise<StoredSchema | null> {
    const lookup = `version ${version} ${keyOf(subject)}`;
    const schema = await this.#cached(lookup, (user) => this.#host.schemas.versionOf(subject, version, user));
    // Do not cache a missing schema, because the client may register it and retry.
    if (schema === null) this.#shared.cache.delete(this.#userKey + lookup);
    return schema;
  }

  /** Returns the name that RecordNameStrategy uses as the subject. */
  async recordNameOf(schema: StoredSchema): Promise<string> {
    return textOf(await this.convert({ schema, to: 'name', bytes: new Uint8Array(0) }, invalidSchema, invalidSchema));
  }

  /**
   * Converts between JSON and the schema wire format. If the data does not match the schema, throws the error that `toError`
   * builds. `toSchemaError` does the same for a schema that cannot be used.
   */
  async convert(
    task: ConversionTask,
    toError: (problem: string) => Error,
    toSchemaError = (problem: string): Error => invalidSchema(`${task.schema.id}: ${problem}`),
  ): Promise<Uint8Array> {
    const { converter } = this.#shared;
    const owner = ownerOf(expectDefined(this.#user, 'data is converted through forUser'));
    const { bytes, problem, isOfSchema } = converter.convert(task) ?? (await this.#host.convertLarge(task, owner));
    if (bytes !== null) return bytes;
    throw isOfSchema ? toSchemaError(problem) : toError(problem);
  }

  /** Runs a lookup through the cache. Failures are not kept in the shared cache. */
  #cached(lookup: string, find: (user: HttpUser) => Promise<StoredSchema | null>): Promise<StoredSchema | null> {
    const { cache } = this.#shared;
    const key = this.#userKey + lookup;
    const nowMs = this.#host.clock.monotonicMs();
    const aclVersion = this.#host.schemas.aclVersion();
    const known = cache.get(key) ?? this.#denied.get(key);
    if (known !== undefined && known.expiresMs > nowMs && known.aclVersion === aclVersion) return known.schema;
    const schema = find(expectDefined(this.#user, 'schemas are looked up through forUser')).catch((error: unknown) => {
      if (cache.get(key) === entry) cache.delete(key);
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      put(this.#denied, key, { ...entry, expiresMs: nowMs + deniedRecheckMs });
      throw new RestError(restCodes.forbidden, error.message);
    });
    const entry: CacheEntry = { schema, expiresMs: nowMs + recheckMs, aclVersion };
    put(cache, key, entry);
    return schema;
  }
}

/** Whether a lookup failed because the user may not read the schema. */
export function isForbidden(error: unknown): boolean {
  return error instanceof RestError && error.code === restCodes.forbidden;
}

function invalidSchema(problem: string): RestError {
  return new RestError(restCodes.invalidSchema, `Invalid schema: ${problem}`);
}

/** Hashes a long text, because clients control the length of schema texts and subjects. */
function keyOf(text: string): string {
  return text.length <= maxUnhashedLength ? JSON.stringify(text) : createHash('sha256').update(text).digest('base64');
}

function put(cache: Map<string, CacheEntry>, key: string, entry: CacheEntry): void {
  cache.delete(key);
  cache.set(key, entry);
  const oldest = cache.keys().next().value;
  if (cache.size > maxCacheEntries && oldest !== undefined) cache.delete(oldest);
}

export function unknownSchema(id: number | null): never {
  throw new RestError(restCodes.invalidSchema, `Invalid schema: no schema is registered with id ${id}`);
}
