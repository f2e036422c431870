/**
 * Finds the schemas that requests and records name, and converts data with them, for the gateway and the console. Every lookup
 * runs as the user of the request. Results are cached for each user, until an ACL changes or `recheckMs` has passed.
 *
 * A lookup that found no schema, or only a fallback, is valid only for the records that had been received by then. A later record
 * may use a schema that was registered in between, so the lookup is repeated for that record.
 */
import { createHash } from 'node:crypto';
import { expectDefined, LruMap } from '@jackdaw/base';
import { findRecordSchema, type RecordPart, type RecordSchema, type SchemaName } from '@jackdaw/client';
import { ApiError, ownerOf, principalKey, unavailable, type HttpUser } from '@jackdaw/http';
import {
  checkNoWriteRules,
  checkReadersFind,
  errorCodes,
  RegistryError,
  subjectIn,
  topicOfSubject,
  withLatestWriteRules,
  type SchemaType,
  type StoredSchema,
} from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { GatewayHost } from '../host.ts';
import { DataConverter, textOf, type ConversionTask, type Converted } from './data-conversion.ts';

/** A schema to register under the subject if it is not registered yet. */
export interface SchemaText {
  readonly subject: string;
  readonly type: SchemaType;
  readonly text: string;
}

type Host = Pick<GatewayHost, 'schemas' | 'clock' | 'convertLarge'>;

interface CacheEntry {
  readonly schema: Promise<StoredSchema | null>;
  /** The result reflects every registration before this time. */
  readonly asOfMs: number;
  readonly expiresMs: number;
  readonly aclVersion: number;
}

/** The state that all requests share. */
interface Shared {
  readonly converter: DataConverter;
  /** The cached lookups by user and query. */
  readonly cache: LruMap<string, CacheEntry>;
}

const maxCacheEntries = 500;
const maxUnhashedLength = 300;
/**
 * How long a lookup stays cached. It is short, because a schema can be deleted permanently, and an import can then give its id to
 * another schema.
 */
const recheckMs = 1_000;
/**
 * How long a denied lookup stays cached. It is longer than `recheckMs`, because each repeated denial is written to the audit log.
 */
const deniedRecheckMs = 10_000;

export class SchemaCodecs {
  readonly #host: Host;
  readonly #user: HttpUser | null;
  readonly #userKey: string;
  readonly #shared: Shared;
  /** The lookups that were denied for this request. Caching them avoids a registry query for every record of a stream. */
  readonly #denied = new LruMap<string, CacheEntry>(maxCacheEntries);
  /** The monotonic time by which the records that are being converted had been received. */
  #asOfMs = 0;

  constructor(
    host: Host,
    user: HttpUser | null = null,
    shared: Shared = { converter: new DataConverter('quick'), cache: new LruMap(maxCacheEntries) },
  ) {
    this.#host = host;
    this.#user = user;
    const userKey = user === null ? '' : JSON.stringify([principalKey(user), user.address]);
    // The key is used for every record, and a user's groups can take kilobytes.
    this.#userKey = userKey.length > maxUnhashedLength ? createHash('sha256').update(userKey).digest('base64') : userKey;
    this.#shared = shared;
  }

  /** Creates the instance for one request, whose records were received by the monotonic time `asOfMs`. */
  forUser(user: HttpUser, asOfMs = this.#host.clock.monotonicMs()): SchemaCodecs {
    const codecs = new SchemaCodecs(this.#host, user, this.#shared);
    codecs.#asOfMs = asOfMs;
    return codecs;
  }

  /** Must be called whenever the request has received or fetched more records, before they are converted. */
  onRecordsReceived(): void {
    this.#asOfMs = this.#host.clock.monotonicMs();
  }

  /**
   * Returns null if the id or GUID is not registered. `subject` selects the context. Rejects with 40301 if the user may not read
   * the schema.
   */
  withId(id: number | string, subject: string): Promise<StoredSchema | null> {
    return this.#lookUp(`id ${id} ${this.#subjectKey(subject)}`, (user) =>
      this.#host.schemas.schemaOf(id, subject, user, this.#asOfMs),
    );
  }

  /** Finds the schema of a stored key or value, and whether it belongs to the record's topic. */
  ofRecord(name: SchemaName): Promise<RecordSchema<StoredSchema>> {
    return findRecordSchema(name, {
      withId: (id, subject) => this.withId(id, subject),
      originOf: (topic, part) => this.#host.schemas.originOfTopic(topic, part),
    });
  }

  async withText({ subject, type, text }: SchemaText): Promise<StoredSchema> {
    const { schemas, clock } = this.#host;
    const schema = await this.#lookUp(`text ${type} ${keyOf(text)} ${this.#subjectKey(subject)}`, async (user) => {
      const id = await schemas.idFor(subject, { type, text, references: [] }, user);
      // The request's further lookups must see this registration.
      this.#asOfMs = clock.monotonicMs();
      const found = (await schemas.schemaOf(id, subject, user, this.#asOfMs)) ?? unknownSchema(id);
      return withLatestWriteRules(found, await schemas.versionOf(subject, 'latest', user));
    });
    return schema ?? unknownSchema(null);
  }

  /** Returns null if the subject has no such version. */
  versionOf(subject: string, version: number | 'latest'): Promise<StoredSchema | null> {
    return this.#lookUp(`version ${version} ${this.#subjectKey(subject)}`, (user) =>
      this.#host.schemas.versionOf(subject, version, user),
    );
  }

  /**
   * Checks that a consumer of the topic that looks up the schema's id would get this same schema. If not, throws the error that
   * `toError` builds.
   */
  async expectFoundByReaders(
    schema: StoredSchema,
    { topic, part }: { readonly topic: string; readonly part: RecordPart },
    toError: (problem: string) => Error = invalidSchema,
  ): Promise<void> {
    const problem = checkReadersFind(schema, await this.withId(schema.id, `${topic}-${part}`), { topic, part });
    if (problem !== null) throw toError(problem);
  }

  /** Qualifies a subject name with the context that the topic's config names, if any. */
  inContextOf(topic: string, name: string): string {
    const context = this.#host.schemas.contextOfTopic(topic);
    return context === null ? name : subjectIn(context, name);
  }

  /** Returns the name that RecordNameStrategy uses as the subject. */
  async recordNameOf(schema: StoredSchema): Promise<string> {
    const { bytes } = await this.convert({ schema, to: 'name', bytes: new Uint8Array(0) }, invalidSchema, invalidSchema);
    return textOf(bytes);
  }

  /**
   * Converts between JSON and the schema wire format. If the data does not match the schema, throws the error that `toError`
   * builds. `toSchemaError` does the same for a schema that cannot be used.
   */
  async convert(
    task: ConversionTask,
    toError: (problem: string) => Error,
    toSchemaError = (problem: string): Error => invalidSchema(`${task.schema.id}: ${problem}`),
  ): Promise<Converted & { readonly bytes: Uint8Array }> {
    const rulesProblem = task.to === 'write' ? checkNoWriteRules(task.schema) : null;
    if (rulesProblem !== null) throw toSchemaError(rulesProblem);
    const { converter } = this.#shared;
    const owner = ownerOf(expectDefined(this.#user, 'data is converted through forUser'));
    const converted = converter.convert(task) ?? (await this.#host.convertLarge(task, owner));
    const { bytes, problem, isOfSchema } = converted;
    if (bytes !== null) return { ...converted, bytes };
    throw isOfSchema ? toSchemaError(problem) : toError(problem);
  }

  /**
   * Returns the cache key for a subject. It includes the schema context that the topic's config selects, because that config can
   * change.
   */
  #subjectKey(subject: string): string {
    const topic = topicOfSubject(subject);
    return `${keyOf(subject)} ${(topic === null ? null : this.#host.schemas.contextOfTopic(topic)) ?? ''}`;
  }

  /** Runs a lookup through the cache. */
  async #lookUp(lookup: string, find: (user: HttpUser) => Promise<StoredSchema | null>): Promise<StoredSchema | null> {
    const { cache } = this.#shared;
    const key = this.#userKey + lookup;
    const asOfMs = this.#asOfMs;
    for (;;) {
      const entry = this.#entryFor(key, find);
      const schema = await entry.schema;
      if (entry.asOfMs >= asOfMs || (schema !== null && schema.isFallback !== true)) return schema;
      if (cache.get(key) === entry) cache.delete(key);
    }
  }

  /** Returns the cached lookup, or starts a new one. Failures are not kept in the shared cache. */
  #entryFor(key: string, find: (user: HttpUser) => Promise<StoredSchema | null>): CacheEntry {
    const { cache } = this.#shared;
    const nowMs = this.#host.clock.monotonicMs();
    const aclVersion = this.#host.schemas.aclVersion();
    const known = cache.get(key) ?? this.#denied.get(key);
    if (known !== undefined && known.expiresMs > nowMs && known.aclVersion === aclVersion) return known;
    const schema = find(expectDefined(this.#user, 'schemas are looked up through forUser')).catch((error: unknown) => {
      if (cache.get(key) === entry) cache.delete(key);
      // The registry reports an ambiguous schema id with this error code.
      if (error instanceof RegistryError && error.code === errorCodes.notPermitted) throw invalidSchema(error.message);
      if (error instanceof RegistryError && error.code >= errorCodes.store) throw unavailable(error.message);
      if (!(error instanceof ApiError) || error.status !== 403) throw error;
      this.#denied.set(key, { ...entry, expiresMs: nowMs + deniedRecheckMs });
      throw new RestError(restCodes.forbidden, error.message);
    });
    const entry: CacheEntry = { schema, asOfMs: this.#asOfMs, expiresMs: nowMs + recheckMs, aclVersion };
    cache.set(key, entry);
    return entry;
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

export function unknownSchema(id: number | null): never {
  throw new RestError(restCodes.invalidSchema, `Invalid schema: no schema is registered with id ${id}`);
}
