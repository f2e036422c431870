/**
 * Checks that the registry still has the schemas of the restored topics, under the ids that their records refer to. A restore
 * cannot bring schemas back, because their ids may have been taken since.
 */
import { abridged, utf8Decode } from '@jackdaw/base';
import { createTopics, findTopic, KafkaError, listOffsets, PageReader, type Cluster } from '@jackdaw/client';
import { schemaOriginKey, schemaOriginOf } from '@jackdaw/metadata';
import { schemasTopic, type DecodedRecord } from '@jackdaw/protocol';
import { fromBroker } from '../../broker-package.ts';
import type { RestorePlan } from './restore-plan.ts';

type SchemaRecord = Pick<DecodedRecord, 'key' | 'value'>;

interface RegisteredSchema {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** The subject without its context. */
  readonly name: string;
  /** The context, the id and the text. Two schemas with the same identity decode a record in the same way. */
  readonly identity: string;
}

const maxListedSchemas = 5;

export async function planSchemas(plan: RestorePlan): Promise<void> {
  const { point, cluster, readOptions, topics, obstacles } = plan;
  if (!point.image.topicIdsByName.has(schemasTopic)) return;
  if (plan.isCopy) await planSchemaOrigin(plan);
  const subjects = new Set(topics.flatMap(({ original }) => [`${original.name}-key`, `${original.name}-value`]));
  const forEachRecord = await fromBroker('forEachRecord');
  const needed = await readSchemas(
    (onRecord) => forEachRecord(point, schemasTopic, readOptions, onRecord),
    ({ name }) => subjects.has(name),
  );
  if (needed.length === 0) return;
  const identities = new Set(needed.map(({ identity }) => identity));
  try {
    const present = await readSchemas(
      (onRecord) => forEachCurrentRecord(cluster, onRecord),
      ({ identity }) => identities.has(identity),
    );
    const missing = needed.filter(({ identity }) => !present.some((one) => one.identity === identity));
    if (missing.length === 0) return;
    const names = missing.map(({ subject, version, id }) => `id ${id} (${subject}, version ${version})`);
    obstacles.push({
      code: 'schemas-missing',
      message: `the registry lacks these schemas, or has others with their ids: ${abridged(names, maxListedSchemas)}`,
      remedy: `import them with their ids. To get their texts, restore topic ${schemasTopic} under another name`,
    });
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    obstacles.push({
      code: 'schemas-unchecked',
      message: `cannot check that the registry has the schemas of ${topics[0].original.name}: ${error.message}`,
      remedy: `restore as a user with READ on topic ${schemasTopic}`,
    });
  }
}

/** Lets readers decode a copy with the subjects of its original. Below `jackdaw.version` 8, the cluster rejects that config. */
async function planSchemaOrigin({ cluster, topics: [copy] }: RestorePlan): Promise<void> {
  const { name, original, overrides, configs } = copy;
  if (configs.has(schemaOriginKey)) return;
  const origin = schemaOriginOf(overrides, 'value') ?? original.name;
  const topic = { name, partitions: 1, configs: { [schemaOriginKey]: origin } };
  const [validated] = await createTopics(cluster, [topic], { validateOnly: true });
  if (validated?.error === undefined) configs.set(schemaOriginKey, origin);
}

/** Returns the selected schemas that the records leave registered. A soft-deleted one counts, because it can be read by id. */
async function readSchemas(
  forEachRecord: (onRecord: (record: SchemaRecord) => void) => Promise<void>,
  isSelected: (schema: RegisteredSchema) => boolean,
): Promise<RegisteredSchema[]> {
  const { parseRecord, parseSubject } = await import('@jackdaw/schemas');
  const schemas = new Map<string, RegisteredSchema>();
  await forEachRecord(({ key, value }) => {
    const record = key && parseRecord({ key: utf8Decode(key), value: value && utf8Decode(value) });
    if (record?.type !== 'SCHEMA') return;
    schemas.delete(record.key);
    if (record.fields === null) return;
    const { subject, version, id, schema: text } = record.fields;
    const { context, name } = parseSubject(subject);
    const schema = { subject, version, id, name, identity: `${context}:${id}:${text}` };
    if (isSelected(schema)) schemas.set(record.key, schema);
  });
  return [...schemas.values()];
}

async function forEachCurrentRecord(cluster: Cluster, onRecord: (record: SchemaRecord) => void): Promise<void> {
  if ((await findTopic(cluster, schemasTopic)) === null) return;
  const topicPartition = { topic: schemasTopic, partition: 0 };
  const [end] = await listOffsets(cluster, [{ ...topicPartition, at: 'latest' }], { isolationLevel: 'read_committed' });
  const reader = new PageReader(cluster, { maxBatchBytes: await fromBroker('maxRestoredBatchBytes') });
  for (let offset = 0; offset < (end?.offset ?? 0);) {
    const page = await reader.readCommitted(topicPartition, offset);
    for (const record of page.kind === 'records' ? page.records : []) onRecord(record);
    offset = page.nextOffset;
  }
}
