/**
 * Fetches schemas from the registry, including their transitive references.
 *
 * With the query parameters in `asGateway`, a Jackdaw broker returns the schema with its references resolved, exactly as its
 * gateway and console see it. Other registries ignore those parameters, and the references are then fetched one
 * by one.
 */
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import { CommandError } from '../failure.ts';
import { RegistryError, type RegistryClient, type RegistryRequest } from './registry-client.ts';

export interface NewSchema {
  readonly type: SchemaType;
  readonly text: string;
}

/** A schema in the registry's response format. */
interface Described {
  readonly id?: number;
  /** The subject under which the schema was found. Older registries omit it from lookups by id. */
  readonly subject?: string;
  readonly schema: string;
  readonly schemaType?: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  readonly ruleSet?: Readonly<Record<string, unknown>> | null;
  readonly resolved?: StoredSchema;
}

interface Fetched {
  readonly text: string;
  readonly references: { readonly name: string; readonly subject: string; readonly version: number; readonly schema: Fetched }[];
}

const asGateway = 'withReferences=true&useTopicContext=true';
const notFound: ReadonlySet<number> = new Set([40401, 40402, 40403]);

export class StoredSchemas {
  readonly #registry: RegistryClient;

  constructor(registry: RegistryClient) {
    this.#registry = registry;
  }

  /** Returns the schema with this id or GUID, or null if there is none. `subject` selects the context. */
  async withId(id: number | string, subject: string, request: RegistryRequest = {}): Promise<StoredSchema | null> {
    const path = `/schemas/${typeof id === 'string' ? 'guids' : 'ids'}/${id}`;
    const found = await this.#find(`${path}?subject=${encodeURIComponent(subject)}&${asGateway}`, request);
    if (found === null) {
      // If the registry URL has a context, the lookup was confined to this subject. Try again without the subject, because the
      // record name strategies register schemas under other subjects.
      const isConfined = subject !== '' && request.isWithoutContext !== true && /\/contexts\/[^/]+$/.test(this.#registry.url);
      const inContext = isConfined ? await this.withId(id, '', request) : null;
      return inContext === null ? null : { ...inContext, isFallback: true, ...(typeof id === 'number' && { isForeign: true }) };
    }
    if (found.resolved !== undefined || typeof id === 'number')
      return this.#resolve({ ...(typeof id === 'number' && { id }), subject, ...found }, request);
    const hasReferences = (found.references ?? []).length > 0;
    return this.#resolve(hasReferences ? { ...found, subject: await this.#subjectOfGuid(id, subject) } : found, request);
  }

  /** Like {@link withId}, but also sets `isForeign` if the registry is not Jackdaw's. */
  async ofRecord(id: number | string, subject: string): Promise<StoredSchema | null> {
    const schema = await this.withId(id, subject);
    // Only a schema that a Jackdaw broker has resolved has a subject. A GUID identifies its schema by itself.
    if (schema === null || schema.subject !== undefined || typeof id === 'string') return schema;
    const { parseSubject } = await import('@jackdaw/schemas');
    const path = `/schemas/ids/${id}/versions?deleted=true&subject=${encodeURIComponent(subject)}`;
    const uses = (await this.#findOptional<readonly { readonly subject: string }[]>(path)) ?? [];
    const isUsedBy = (name: string): boolean => uses.some((use) => parseSubject(use.subject).name === parseSubject(name).name);
    if (isUsedBy(subject)) return schema;
    const config = await this.#findOptional<{ readonly alias?: string | null }>(`/config/${encodeURIComponent(subject)}`);
    return isUsedBy(config?.alias ?? subject) ? schema : { ...schema, isForeign: true };
  }

  /** Whether the subject has a version that the user may read. */
  async hasSubject(subject: string): Promise<boolean> {
    return (await this.#findOptional(`/subjects/${encodeURIComponent(subject)}/versions?useTopicContext=true`)) !== null;
  }

  /** Returns the subject's latest schema, or null if the subject does not exist. */
  async latestOf(subject: string): Promise<StoredSchema | null> {
    const found = await this.#find(`/subjects/${encodeURIComponent(subject)}/versions/latest?${asGateway}`);
    return found === null ? null : this.#resolve(found, {});
  }

  /** Registers the schema and returns its id. An already registered schema keeps its id. */
  async register(subject: string, { type, text }: NewSchema): Promise<number> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions?useTopicContext=true`;
    const request = { method: 'POST', body: { schema: text, schemaType: type } } as const;
    return (await this.#registry.request<{ readonly id: number }>(path, request)).id;
  }

  async #find<Result = Described>(path: string, request: RegistryRequest = {}): Promise<Result | null> {
    try {
      return await this.#registry.request<Result>(path, request);
    } catch (error) {
      if (error instanceof RegistryError && notFound.has(error.registryCode)) return null;
      throw error;
    }
  }

  /** Also returns null if the registry does not serve the path, or denies the request. */
  async #findOptional<Result>(path: string): Promise<Result | null> {
    try {
      return await this.#registry.request<Result>(path);
    } catch (error) {
      if (error instanceof RegistryError && /^40[34]/.test(String(error.registryCode))) return null;
      throw error;
    }
  }

  /** Qualifies the subject with the context in which it has this GUID, or else with the first context that has the GUID. */
  async #subjectOfGuid(guid: string, subject: string): Promise<string> {
    const { parseSubject, subjectIn } = await import('@jackdaw/schemas');
    const ids =
      (await this.#find<readonly { readonly context: string; readonly id: number }[]>(`/schemas/guids/${guid}/ids`)) ?? [];
    for (const { context, id } of ids) {
      const qualified = subjectIn(context, subject);
      const found = await this.#find(`/schemas/ids/${id}?subject=${encodeURIComponent(qualified)}`);
      const { context: foundContext, name } = parseSubject(found?.subject ?? '');
      if (foundContext === context && name === subject) return qualified;
    }
    return ids[0] === undefined ? subject : subjectIn(ids[0].context, subject);
  }

  async #resolve(found: Described, request: RegistryRequest): Promise<StoredSchema> {
    const { flattenReferences, writeRulesField } = await import('@jackdaw/schemas');
    const rules = writeRulesField(found.ruleSet);
    if (found.resolved !== undefined) return { ...found.resolved, ...rules };
    const root = await this.#withReferences(found, new Map(), request);
    const references = flattenReferences(typeOf(found), () => ({
      root,
      referencesOf: (schema: Fetched) => schema.references,
      targetOf: (_, reference) => reference.schema,
      resolve: (_, reference) => reference.schema,
    }));
    return { id: found.id ?? 0, type: typeOf(found), text: found.schema, ...references, ...rules };
  }

  /** Fetches the referenced schemas recursively. `byPath` holds the versions that have been fetched already. */
  async #withReferences(
    described: Described,
    byPath: Map<string, Fetched>,
    request: RegistryRequest,
    ownPath = '',
  ): Promise<Fetched> {
    const { referredSubject } = await import('@jackdaw/schemas');
    const { references = [], subject: referrer = '' } = described;
    const fetched: Fetched = { text: described.schema, references: [] };
    byPath.set(ownPath, fetched);
    for (const { name, subject, version } of references) {
      // Include soft-deleted versions, which other schemas may still reference.
      const path = `/subjects/${encodeURIComponent(referredSubject(referrer, subject))}/versions/${version}?deleted=true`;
      const schema =
        byPath.get(path) ??
        (await this.#withReferences(await this.#registry.request<Described>(path, request), byPath, request, path));
      fetched.references.push({ name, subject, version, schema });
    }
    return fetched;
  }
}

/** Returns the schema's type, which registries omit for Avro. */
function typeOf({ schemaType = 'AVRO' }: Described): SchemaType {
  if (schemaType === 'AVRO' || schemaType === 'JSON' || schemaType === 'PROTOBUF') return schemaType;
  throw new CommandError('SCHEMA', `the registry returned a schema of unsupported type ${schemaType}`);
}
