/**
 * Registers schemas of one registry in another, together with the schemas that they reference.
 *
 * Serializers may write with a subject's latest version, and would drop the fields that an older schema lacks. So a subject gets
 * a new latest version only by following the source's history.
 */
import { errorMessageOf } from '@jackdaw/base';
import { referredSubject } from '@jackdaw/schemas';
import { CommandError } from '../failure.ts';
import { shellQuote } from '../invocation.ts';
import { RegistryError, type RegistryClient, type RegistryRequest } from '../schema/registry-client.ts';

/** A schema in the registry's response format. */
export interface DescribedSchema {
  readonly subject?: string;
  readonly schema: string;
  readonly schemaType?: string;
  readonly references?: readonly Reference[];
  readonly metadata?: unknown;
  readonly ruleSet?: { readonly encodingRules?: readonly unknown[] | null } | null;
}

interface SubjectVersion {
  readonly subject: string;
  readonly version: number;
}

interface Reference extends SubjectVersion {
  readonly name: string;
}

export interface RegisteredSchema {
  readonly id: number;
  readonly version: number;
  /** Registries before Confluent Platform 8.0 have no GUIDs. */
  readonly guid?: string;
}

const inTopicContext = 'useTopicContext=true';

export class SchemaTransfer {
  readonly #source: RegistryClient;
  readonly #target: RegistryClient;
  /** The target's version of each referenced schema, by its path in the source. */
  readonly #referencedVersions = new Map<string, SubjectVersion>();
  readonly #copiedSubjects = new Set<string>();

  constructor(source: RegistryClient, target: RegistryClient) {
    this.#source = source;
    this.#target = target;
  }

  /**
   * Registers a subject's versions in their order, and with its compatibility level, so that the target ends with the same latest
   * version whichever records come first. A target subject with a history of its own is left as it is.
   */
  async copySubject(from: string, to: string): Promise<void> {
    if (this.#copiedSubjects.has(to)) return;
    this.#copiedSubjects.add(to);
    const [versions, existing] = [await versionsOf(this.#source, from), await versionsOf(this.#target, to)];
    if (existing.length >= versions.length) return;
    if (existing.length === 0 && versions.length > 1) await this.#copyCompatibility(from, to);
    for (const [index, version] of versions.entries()) {
      const schema = await this.#source.request<DescribedSchema>(`${pathOf(from)}/versions/${version}?${inTopicContext}`);
      if (index >= existing.length) await this.#append(to, await this.#bodyOf(schema));
      else if ((await this.#lookUp(to, await this.#bodyOf(schema))) === null) return;
    }
  }

  /**
   * Returns the schema's id under the subject. If the subject has only other schemas, it gets this one as a soft-deleted version,
   * which still decodes records.
   */
  async register(subject: string, schema: DescribedSchema): Promise<RegisteredSchema> {
    const body = await this.#bodyOf(schema);
    const existing = await this.#lookUp(subject, body);
    if (existing !== null) return existing;
    const hasOthers = (await versionsOf(this.#target, subject)).length > 0;
    const registered = await this.#append(subject, body);
    const path = `${pathOf(subject)}/versions/${registered.version}?${inTopicContext}`;
    try {
      if (hasOthers) await this.#target.request(path, { method: 'DELETE' });
    } catch (error) {
      const message = `an older schema has become the latest version of ${subject} in the target's registry`;
      const hint = `soft-delete its version ${registered.version} there, and run the copy again`;
      throw new CommandError('SCHEMA', `${message}: ${errorMessageOf(error)}`, { cause: error, hint });
    }
    return registered;
  }

  /** Changes nothing if the subject already has the schema. */
  async #append(subject: string, body: object): Promise<RegisteredSchema> {
    try {
      await this.#target.request(`${pathOf(subject)}/versions?${inTopicContext}`, { method: 'POST', body });
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      const hint =
        error.code === 'INCOMPATIBLE_SCHEMA'
          ? `to allow it, run "schema compat ${shellQuote(subject)} none" on the target's registry, and run the copy again`
          : error.hint;
      const message = `the target's registry rejects a schema for the subject ${subject}: ${error.message}`;
      throw new CommandError(error.code, message, { cause: error, ...(hint !== undefined && { hint }) });
    }
    // Older registries respond to a registration with only the id.
    return this.#target.request(`${pathOf(subject)}?${inTopicContext}`, { method: 'POST', body });
  }

  #lookUp(subject: string, body: object, includesDeleted = true): Promise<RegisteredSchema | null> {
    return findIn(this.#target, `${pathOf(subject)}?deleted=${includesDeleted}&${inTopicContext}`, { method: 'POST', body });
  }

  /** Returns the request that registers the schema in the target, after registering the schemas that it references. */
  async #bodyOf(described: DescribedSchema): Promise<object> {
    const { schema, schemaType, metadata, ruleSet } = described;
    const references: Reference[] = [];
    for (const reference of described.references ?? []) {
      const subject = referredSubject(described.subject ?? '', reference.subject);
      const path = `${pathOf(subject)}/versions/${reference.version}?deleted=true`;
      let referenced = this.#referencedVersions.get(path);
      if (referenced === undefined) {
        await this.copySubject(subject, reference.subject);
        referenced = await this.#registerReferenced(reference, await this.#source.request<DescribedSchema>(path));
        this.#referencedVersions.set(path, referenced);
      }
      references.push({ ...reference, ...referenced });
    }
    return { schema, schemaType, references, metadata, ruleSet };
  }

  /** A referenced version cannot be soft-deleted, so one that its subject lacks gets a subject of its own. */
  async #registerReferenced({ subject, version }: Reference, schema: DescribedSchema): Promise<SubjectVersion> {
    const body = await this.#bodyOf(schema);
    const existing = await this.#lookUp(subject, body, false);
    if (existing !== null) return { subject, version: existing.version };
    const ownSubject = `${subject}.v${version}`;
    return { subject: ownSubject, version: (await this.#append(ownSubject, body)).version };
  }

  /** If the user may not set the level, the versions may still be compatible, and their registration fails if they are not. */
  async #copyCompatibility(from: string, to: string): Promise<void> {
    const configOf = (subject: string): string => `/config/${encodeURIComponent(subject)}`;
    const levelOf = async (registry: RegistryClient, subject: string): Promise<string | undefined> =>
      (await findIn<{ compatibilityLevel: string }>(registry, `${configOf(subject)}?defaultToGlobal=true`))?.compatibilityLevel;
    try {
      const compatibility = await levelOf(this.#source, from);
      if (compatibility === undefined || compatibility === (await levelOf(this.#target, to))) return;
      // Keep a level that the user has set for the subject.
      if ((await findIn(this.#target, configOf(to))) !== null) return;
      await this.#target.request(configOf(to), { method: 'PUT', body: { compatibility } });
    } catch (error) {
      if (!isForbidden(error)) throw error;
    }
  }
}

function pathOf(subject: string): string {
  return `/subjects/${encodeURIComponent(subject)}`;
}

async function versionsOf(registry: RegistryClient, subject: string): Promise<readonly number[]> {
  return (await findIn<readonly number[]>(registry, `${pathOf(subject)}/versions?${inTopicContext}`)) ?? [];
}

/** Returns null if the registry does not have the requested subject, schema or config. */
export async function findIn<Result>(registry: RegistryClient, path: string, request?: RegistryRequest): Promise<Result | null> {
  try {
    return await registry.request<Result>(path, request);
  } catch (error) {
    if (error instanceof RegistryError && /^404\d\d$/.test(String(error.registryCode))) return null;
    throw error;
  }
}

export function isForbidden(error: unknown): boolean {
  return error instanceof RegistryError && String(error.registryCode).startsWith('403');
}
