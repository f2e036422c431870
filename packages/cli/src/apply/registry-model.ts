/**
 * A copy of a schema registry in memory, which runs the registry's own logic. A real registry cannot check a schema whose
 * references or earlier versions do not exist yet, but the copy can register those first.
 */
import { createHash } from 'node:crypto';
import {
  avroFormat,
  deleteSubject,
  jsonSchemaFormat,
  problemsOf,
  protobufFormat,
  register,
  registeredAs,
} from '@jackdaw/schemas';
import { RegistryError as ModelError, RegistryState, schemaRecord } from '@jackdaw/schemas';
import { storedAvroFormat, storedJsonSchemaFormat, storedProtobufFormat } from '@jackdaw/schemas';
import type { SchemaRequest, Steps } from '@jackdaw/schemas';
import { RegistryError, type RegistryClient } from '../schema/registry-client.ts';
import type { SentSchema } from '../schema/schema-file.ts';
import { listSchemas, type DescribedSchema } from '../schema/schema-version.ts';

export type SubjectConfig = Readonly<Record<string, unknown>>;

export class RegistryModel {
  readonly state = new RegistryState({
    formats: [avroFormat, jsonSchemaFormat, protobufFormat],
    storedFormats: [storedAvroFormat, storedJsonSchemaFormat, storedProtobufFormat],
    md5: (parts) => parts.reduce((hash, part) => hash.update(part), createHash('md5')).digest('hex'),
  });

  add(versions: readonly DescribedSchema[]): void {
    for (const { schemaType = 'AVRO', references = [], metadata = null, ruleSet = null, deleted = false, ...rest } of versions) {
      this.state.replay(schemaRecord({ ...rest, schemaType, references, metadata, ruleSet, deleted }));
    }
  }

  /** Returns the numbers of the versions that are not deleted, in ascending order. */
  liveVersions(subject: string): number[] {
    return this.state.versions(subject).flatMap(({ version, isDeleted }) => (isDeleted ? [] : [version]));
  }

  /** Returns the version that has this schema, or null. The same text matches without being parsed. */
  find(subject: string, sent: SentSchema): number | null {
    const referencesOf = ({ references }: Pick<SentSchema, 'references'>) =>
      JSON.stringify(references, ['name', 'subject', 'version']);
    const same = this.state
      .versions(subject)
      .findLast(
        ({ isDeleted, content }) =>
          !isDeleted &&
          content.text === sent.schema &&
          content.type === sent.schemaType &&
          referencesOf(content) === referencesOf(sent),
      );
    return same?.version ?? translated(() => registeredAs(this.state, requestOf(subject, sent, false)))?.version ?? null;
  }

  /** Returns the new version's number. Throws if the registry would reject the schema. */
  register(subject: string, sent: SentSchema, isForced: boolean): number {
    const { records, result } = translated(() => finish(register(this.state, requestOf(subject, sent, isForced))));
    for (const record of records) this.state.replay(record);
    return result.version;
  }

  /** Whether the schema is compatible with the given versions of its subject. */
  isCompatible(subject: string, sent: SentSchema, earlier: readonly number[]): boolean {
    const versions = this.state.versions(subject).filter(({ version }) => earlier.includes(version));
    try {
      return finish(problemsOf(this.state, requestOf(subject, sent, false), versions)).length === 0;
    } catch (error) {
      if (error instanceof ModelError) return false;
      throw error;
    }
  }

  /** Soft-deletes the subject. Throws if another one refers to it. */
  delete(subject: string): void {
    for (const record of translated(() => deleteSubject(this.state, subject, { isPermanent: false })).records)
      this.state.replay(record);
  }
}

/** Lists every version that the user may read. A URL that names a context is limited to that context. */
export function listAllSchemas(registry: RegistryClient, { withDeleted = false } = {}): Promise<DescribedSchema[]> {
  const prefix = registry.url.includes('/contexts/') ? '' : encodeURIComponent(':*:');
  return listSchemas(registry, `subjectPrefix=${prefix}&deleted=${withDeleted}`);
}

/** Resolves to null if the registry responds with status 404. */
export async function getOrNull<Result>(registry: RegistryClient, path: string, body?: unknown): Promise<Result | null> {
  try {
    return await registry.request<Result>(path, body === undefined ? {} : { method: 'POST', body });
  } catch (error) {
    if (error instanceof RegistryError && Math.floor(error.registryCode / 100) === 404) return null;
    throw error;
  }
}

export function configPathOf(subject: string): string {
  return `/config/${encodeURIComponent(subject)}`;
}

const concurrentRequests = 8;

/** The registry has no request for the configs of several subjects, so a few of them are read at a time. */
export async function forEachConcurrently<T>(items: readonly T[], visit: (item: T) => Promise<void>): Promise<void> {
  const queue = items.values();
  const work = async (): Promise<void> => {
    for (const item of queue) await visit(item);
  };
  await Promise.all(Array.from({ length: concurrentRequests }, work));
}

function requestOf(subject: string, { schema, schemaType, references }: SentSchema, isForced: boolean): SchemaRequest {
  return {
    subject,
    type: schemaType,
    text: schema,
    references,
    metadata: null,
    ruleSet: null,
    isNormalized: false,
    version: null,
    id: null,
    isForced,
    mayRead: () => true,
  };
}

function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Throws the model's errors like those of a real registry. */
function translated<Result>(operation: () => Result): Result {
  try {
    return operation();
  } catch (error) {
    throw error instanceof ModelError ? new RegistryError(error.code, error.message) : error;
  }
}
