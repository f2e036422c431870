/**
 * Decides which keys and values of a copy have a schema, and finds that schema's id in the target's registry.
 *
 * Plain data can start with the bytes of a schema id. So an id is mapped only if its schema belongs to the source topic, by the
 * rules of `consume`, and the data decodes with it. The registries are located when the first such record arrives.
 */
import {
  describeConfigs,
  findRecordSchema,
  withIdPrefix,
  type Cluster,
  type RecordPart,
  type RecordSchema,
  type SchemaFrame,
  type SourceSchema,
} from '@jackdaw/client';
import { anySchemaOrigin, schemaOriginKeys, schemaOriginOf } from '@jackdaw/metadata';
import { dataCodecOf, DataLimitError, InvalidDataError, type DataCodec, type StoredSchema } from '@jackdaw/schemas';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import { registryOf, type RegistryClient } from '../schema/registry-client.ts';
import { StoredSchemas } from '../schema/stored-schemas.ts';
import { findIn, isForbidden, SchemaTransfer, type DescribedSchema } from './schema-transfer.ts';

interface MappingArguments {
  readonly 'schema-registry': string | undefined;
  readonly 'target-schema-registry': string | undefined;
  readonly 'any-schema': boolean;
}

interface CopyEnd {
  readonly context: Context;
  readonly cluster: Cluster;
  readonly topic: string;
}

/** `lookupSubject` is the subject through which the schema was found, which selects its context. */
type FoundSchema = StoredSchema & { readonly lookupSubject: string };

const unchangedHint = 'to copy the schema ids unchanged, pass --schema-registry off';

export class SchemaMapping {
  readonly #args: MappingArguments;
  readonly #source: CopyEnd;
  readonly #target: CopyEnd;
  #registry: Promise<RegistryClient | null> | undefined;
  #transfer: Promise<SchemaTransfer> | undefined;
  readonly #topicConfigs = new Map<string, ReadonlyMap<string, string>>();
  readonly #hasSubject = new Map<RecordPart, boolean>();
  /** Each kind of problem is reported once. */
  readonly #warned = new Set<string>();

  /** Returns null if the user has turned the mapping off. */
  static of(args: MappingArguments, source: CopyEnd, target: CopyEnd): SchemaMapping | null {
    const isOff = args['schema-registry'] === 'off' || args['target-schema-registry'] === 'off';
    return isOff ? null : new SchemaMapping(args, source, target);
  }

  private constructor(args: MappingArguments, source: CopyEnd, target: CopyEnd) {
    this.#args = args;
    this.#source = source;
    this.#target = target;
  }

  find = async (frame: SchemaFrame): Promise<SourceSchema | null> => {
    const registry = await (this.#registry ??= this.#locateSourceRegistry());
    if (registry === null) return null;
    const found = await this.#findSchema(registry, frame);
    if (found.kind === 'unknown') {
      const reason = `the source's registry has no schema ${frame.schema} that you may read`;
      if (await this.#topicHasSubject(registry, frame.part)) this.#warnUnchanged('unknown', frame, reason);
      return null;
    }
    if (found.kind === 'foreign' && this.#sharesRegistry()) return null;
    const { schema } = found;
    const path = `/schemas/${typeof frame.schema === 'string' ? 'guids' : 'ids'}/${frame.schema}`;
    const query = `?subject=${encodeURIComponent(schema.lookupSubject)}&useTopicContext=true`;
    const described = (await findIn<DescribedSchema>(registry, path + query)) ?? (await registry.request<DescribedSchema>(path));
    const codec = codecOf(schema, described);
    return {
      matches: (one) => {
        const problem = codec === null ? null : mismatchOf(codec, withIdPrefix(one, schema));
        if (problem !== null && found.kind === 'own')
          this.#warnUnchanged('mismatch', one, `it does not match schema ${one.schema}: ${problem}`);
        return problem === null;
      },
      register: async () => {
        const subject = schema.isForeign === true ? await recordNameSubjectOf(registry, schema, codec) : null;
        if (found.kind === 'own') return this.#register(registry, frame, described, subject);
        const reason = `schema ${frame.schema} is not registered under the subject ${frame.topic}-${frame.part}`;
        if (subject !== null) {
          const hint = `pass --any-schema if the records use that schema; ${unchangedHint}`;
          throw new CommandError('FOREIGN_SCHEMA', `${reason}, but under its record name, as ${subject}`, { hint });
        }
        this.#warnUnchanged('foreign', frame, `${reason}; if it is the right schema, copy to a new topic with --any-schema`);
        return frame.schema;
      },
    };
  };

  /** `recordSubject` is the schema's subject in the source if it follows one of the record name strategies. */
  async #register(
    registry: RegistryClient,
    { schema: id, part }: SchemaFrame,
    described: DescribedSchema,
    recordSubject: string | null,
  ): Promise<number | string> {
    const transfer = await (this.#transfer ??= this.#locateTargetRegistry().then((to) => new SchemaTransfer(registry, to)));
    const [sourcePrefix, targetPrefix] = [`${this.#source.topic}-`, `${this.#target.topic}-`];
    const from = recordSubject ?? sourcePrefix + part;
    const to = from.startsWith(sourcePrefix) ? targetPrefix + from.slice(sourcePrefix.length) : from;
    await transfer.copySubject(from, to);
    const registered = await transfer.register(to, described);
    if (typeof id === 'number') return registered.id;
    if (registered.guid !== undefined) return registered.guid;
    const message = "the records name their schemas by GUID, which the target's registry does not support";
    throw new CommandError('SCHEMA', message, { hint: unchangedHint });
  }

  #findSchema(registry: RegistryClient, frame: SchemaFrame): Promise<RecordSchema<FoundSchema>> {
    const schemas = new StoredSchemas(registry);
    return findRecordSchema(frame, {
      withId: async (id, lookupSubject) => {
        // A user who may read the topic may read its schemas, so a forbidden schema belongs to another topic.
        const schema = await schemas.ofRecord(id, lookupSubject).catch((error: unknown) => {
          if (isForbidden(error)) return null;
          throw error;
        });
        return schema && { ...schema, lookupSubject };
      },
      originOf: (topic, part) => (this.#args['any-schema'] ? anySchemaOrigin : this.#originOf(topic, part)),
    });
  }

  /** A topic that is gone, or whose configs the user may not read, has no origin. */
  async #originOf(topic: string, part: RecordPart): Promise<string | null> {
    let configs = this.#topicConfigs.get(topic);
    if (configs === undefined) {
      const options = { keys: schemaOriginKeys, mayBeDeleted: true };
      const [described] = await describeConfigs(this.#source.cluster.probing(), [{ type: 'topic', name: topic }], options);
      configs = new Map(described?.entries.map(({ name, value }) => [name, value ?? '']));
      this.#topicConfigs.set(topic, configs);
    }
    return schemaOriginOf(configs, part);
  }

  async #topicHasSubject(registry: RegistryClient, part: RecordPart): Promise<boolean> {
    const hasSubject =
      this.#hasSubject.get(part) ?? (await new StoredSchemas(registry).hasSubject(`${this.#source.topic}-${part}`));
    this.#hasSubject.set(part, hasSubject);
    return hasSubject;
  }

  #sharesRegistry(): boolean {
    return this.#target.context === this.#source.context && this.#args['target-schema-registry'] === undefined;
  }

  async #locateSourceRegistry(): Promise<RegistryClient | null> {
    try {
      return await registryOf(this.#source.context, this.#args['schema-registry']);
    } catch (error) {
      if (!isWithoutRegistry(error)) throw error;
      if (this.#sharesRegistry()) return null;
      const problem = "some records seem to have a schema id, but the source's cluster serves no schema registry";
      const hint = `name the source's registry with --schema-registry; ${unchangedHint}`;
      if (this.#args['target-schema-registry'] !== undefined) throw new CommandError(error.code, problem, { hint });
      this.#source.context.out.warn(`${problem}, so they are copied unchanged; to map the ids, pass --schema-registry`);
      return null;
    }
  }

  async #locateTargetRegistry(): Promise<RegistryClient> {
    const given = this.#args[this.#sharesRegistry() ? 'schema-registry' : 'target-schema-registry'];
    const { context } = this.#target;
    const hasSourceLogin = context === this.#source.context && !this.#sharesRegistry();
    try {
      return await registryOf(hasSourceLogin ? withoutRegistryLogin(context) : context, given);
    } catch (error) {
      if (!isWithoutRegistry(error)) throw error;
      const hint = `name the target's registry with --target-schema-registry; ${unchangedHint}`;
      throw new CommandError(error.code, `the records have schemas, but ${error.message}`, { hint });
    }
  }

  #warnUnchanged(kind: string, { part, topic }: SchemaFrame, reason: string): void {
    if (this.#warned.has(`${kind} ${part}`)) return;
    this.#warned.add(`${kind} ${part}`);
    this.#source.context.out.warn(`a ${part} of topic ${topic} seems to have a schema id, but is copied unchanged: ${reason}`);
  }
}

/** The login for the source's registry must not be sent to another registry. */
function withoutRegistryLogin(context: Context): Context {
  const cleared = ['user.info', 'credentials.source'].map((name) => `schema.registry.basic.auth.${name}=`);
  const properties = [...(context.globals['command-property'] ?? []), ...cleared];
  return { ...context, globals: { ...context.globals, 'command-property': properties } };
}

function isWithoutRegistry(error: unknown): error is CommandError {
  return error instanceof CommandError && error.code === 'NO_SCHEMA_REGISTRY';
}

/** Returns null if the schema's data cannot be checked, because a rule encrypts it or the schema is not supported. */
function codecOf(schema: StoredSchema, { ruleSet }: DescribedSchema): DataCodec | null {
  if ((ruleSet?.encodingRules ?? []).length > 0) return null;
  try {
    // Avro's JSON encoding does not format dates and decimals, which the check does not need.
    return dataCodecOf({ ...schema, usesAvroJsonEncoding: true });
  } catch (error) {
    if (error instanceof Error && error.name === 'InvalidSchemaError') return null;
    throw error;
  }
}

/** Returns why the data was not written with the codec's schema, or null. */
function mismatchOf(codec: DataCodec, data: Uint8Array): string | null {
  try {
    codec.decode(data);
    return null;
  } catch (error) {
    if (error instanceof DataLimitError) return null;
    if (error instanceof InvalidDataError) return error.message;
    throw error;
  }
}

/** Returns the schema's subject under RecordNameStrategy or TopicRecordNameStrategy, or null. */
async function recordNameSubjectOf(
  registry: RegistryClient,
  { id }: StoredSchema,
  codec: DataCodec | null,
): Promise<string | null> {
  const name = codec?.recordName() ?? null;
  if (name === null) return null;
  const subjects = (await findIn<readonly string[]>(registry, `/schemas/ids/${id}/subjects`)) ?? [];
  return subjects.find((subject) => subject === name || subject.endsWith(`-${name}`)) ?? null;
}
