/**
 * Fetches schemas from the registry, including their transitive references.
 */
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import { CommandError } from '../failure.ts';
import { RegistryError, type RegistryClient } from './registry-client.ts';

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
}

interface Fetched {
  readonly text: string;
  readonly references: { readonly name: string; readonly schema: Fetched }[];
}

const notFound: ReadonlySet<number> = new Set([40401, 40402, 40403]);

export class StoredSchemas {
  readonly #registry: RegistryClient;

  constructor(registry: RegistryClient) {
    this.#registry = registry;
  }

  /** Returns the schema with this id or GUID, or null if there is none. `subject` selects the context of an id. */
  withId(id: number | string, subject: string): Promise<StoredSchema | null> {
    if (typeof id === 'string') return this.#schemaAt(`/schemas/guids/${id}`);
    return this.#schemaAt(`/schemas/ids/${id}?subject=${encodeURIComponent(subject)}`, id);
  }

  /** Returns the subject's latest schema, or null if the subject does not exist. */
  latestOf(subject: string): Promise<StoredSchema | null> {
    return this.#schemaAt(`/subjects/${encodeURIComponent(subject)}/versions/latest`);
  }

  /** Registers the schema and returns its id. An already registered schema keeps its id. */
  async register(subject: string, { type, text }: NewSchema): Promise<number> {
    const path = `/subjects/${encodeURIComponent(subject)}/versions`;
    const request = { method: 'POST', body: { schema: text, schemaType: type } } as const;
    return (await this.#registry.request<{ readonly id: number }>(path, request)).id;
  }

  async #schemaAt(path: string, knownId = 0): Promise<StoredSchema | null> {
    let found: Described;
    try {
      found = await this.#registry.request<Described>(path);
    } catch (error) {
      if (error instanceof RegistryError && notFound.has(error.registryCode)) return null;
      throw error;
    }
    const { flattenReferences } = await import('@jackdaw/schemas');
    const root = await this.#withReferences(found, new Map());
    const references = flattenReferences(() => ({
      root,
      referencesOf: (schema: Fetched) => schema.references,
      resolve: (_, reference) => reference.schema,
    }));
    return { id: found.id ?? knownId, type: typeOf(found), text: found.schema, ...references };
  }

  /** Fetches the referenced schemas recursively. `byPath` holds the versions that have been fetched already. */
  async #withReferences(described: Described, byPath: Map<string, Fetched>, ownPath = ''): Promise<Fetched> {
    const { referredSubject } = await import('@jackdaw/schemas');
    const { references = [], subject: referrer = '' } = described;
    const fetched: Fetched = { text: described.schema, references: [] };
    byPath.set(ownPath, fetched);
    for (const { name, subject, version } of references) {
      // Include soft-deleted versions, which other schemas may still reference.
      const path = `/subjects/${encodeURIComponent(referredSubject(referrer, subject))}/versions/${version}?deleted=true`;
      const schema =
        byPath.get(path) ?? (await this.#withReferences(await this.#registry.request<Described>(path), byPath, path));
      fetched.references.push({ name, schema });
    }
    return fetched;
  }
}

/** Returns the schema's type, which registries omit for Avro. */
function typeOf({ schemaType = 'AVRO' }: Described): SchemaType {
  if (schemaType === 'AVRO' || schemaType === 'JSON' || schemaType === 'PROTOBUF') return schemaType;
  throw new CommandError('SCHEMA', `the registry returned a schema of unsupported type ${schemaType}`);
}
