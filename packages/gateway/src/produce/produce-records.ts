/**
 * `POST /topics/T` and `/topics/T/partitions/P`: produces a list of records. The response has an offset or an error for each.
 */
import { Slices } from '@jackdaw/base';
import type { Cluster, ProducerRecord } from '@jackdaw/client';
import { readBody } from '@jackdaw/http';
import type { StoredSchema } from '@jackdaw/schemas';
import type { RouteResponse, Call, Route } from '../http/call.ts';
import { sentFormat } from '../http/media-types.ts';
import { restProblemOf, restCodes, RestError, statusOf } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { schemaTypes, type DataFormat, type PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { expectReadableSize } from '../records/record-decoder.ts';
import { unknownSchema } from '../records/schema-codecs.ts';
import { noPartition, partitionIn, writablePartitions } from '../topics/find-topic.ts';
import { sendCostOf } from './producers.ts';
import { nameIn, recordRequestOf, wholeIn, type RecordRequest } from './record-request.ts';

interface RecordResult {
  readonly partition: number | null;
  readonly offset: number | null;
  readonly error_code: number | null;
  readonly error: string | null;
}

export const produceRoutes: readonly Route[] = [
  { method: 'POST', path: '/topics/:topic', handle: produce },
  { method: 'POST', path: '/topics/:topic/partitions/:partition', handle: produce },
];

async function produce(call: Call): Promise<RouteResponse> {
  const format = sentFormat(call.request);
  const body = await readBody(call.scope);
  const count = await writablePartitions(call);
  const { partition: requested } = call.parameters;
  const partition = requested === undefined ? null : partitionIn(requested, count);
  const slices = new Slices('records sent over HTTP', call.host, { owner: call.scope.owner });
  const request = await recordRequestOf(body, slices, call.scope);
  const writers = await writersFor(call, format, request);
  const encoded: ProducerRecord[] = [];
  for (const record of request.records) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const target = partition ?? record.partition;
    if (record.partition !== null && record.partition !== target) {
      throw new RestError(restCodes.invalidPayload, `a record has partition ${record.partition}, but the path names ${target}`);
    }
    if (target !== null && target >= count) throw noPartition(String(target), count);
    const key = record.key === null ? null : await writers.key.write(record.key, slices);
    const value = record.value === null ? null : await writers.value.write(record.value, slices);
    expectReadableSize({ key, value, headers: [] });
    const cost = sendCostOf((key?.length ?? 0) + (value?.length ?? 0));
    if (!call.scope.tryReserve(cost)) await call.scope.reserveSoon(cost);
    encoded.push({ topic: call.parameters['topic'] ?? '', key, value, ...(target !== null && { partition: target }) });
  }
  call.scope.tryReserveAhead(0);
  // Send only now that every record has been encoded, so that nothing is written unless all records are valid.
  return responseOf(await call.withClient((cluster) => send(call, cluster, { encoded, slices })), writers);
}

async function send(
  { producers, may, host }: Call,
  cluster: Cluster,
  { encoded, slices }: { readonly encoded: readonly ProducerRecord[]; readonly slices: Slices },
): Promise<RecordResult[]> {
  const results: Promise<RecordResult>[] = [];
  for (const record of encoded) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const sending = producers.send(cluster, may, record);
    results.push(
      sending.then(
        ({ partition, offset }) => ({ partition, offset, error_code: null, error: null }),
        (error: unknown) => {
          const problem = restProblemOf(error);
          if (problem === null) host.onError(error);
          const { code, message } = problem ?? { code: restCodes.kafka, message: "internal error; see the broker's log" };
          return { partition: null, offset: null, error_code: code, error: message };
        },
      ),
    );
  }
  return Promise.all(results);
}

/** Builds the response. An authorization failure sets the HTTP status in addition to the per-record errors. */
function responseOf(offsets: readonly RecordResult[], { key, value }: RecordWriters): RouteResponse {
  const denied = offsets.find(({ error_code: code }) => code === restCodes.forbidden || code === restCodes.unauthenticated);
  const problem = denied === undefined ? {} : { error_code: denied.error_code, message: denied.error };
  const status = denied === undefined ? 200 : statusOf(denied.error_code ?? restCodes.forbidden);
  const schemas = { key_schema_id: key.schema?.id ?? null, value_schema_id: value.schema?.id ?? null };
  return { status, text: JSON.stringify({ ...problem, offsets, ...schemas }) };
}

interface RecordWriters {
  readonly key: DataWriter;
  readonly value: DataWriter;
}

/** Resolves the request's key and value schemas. */
async function writersFor(call: Call, format: DataFormat, request: RecordRequest): Promise<RecordWriters> {
  call.schemas.onRecordsReceived();
  return { key: await writerFor(call, 'key', { format, request }), value: await writerFor(call, 'value', { format, request }) };
}

async function writerFor(
  { schemas, parameters }: Call,
  part: 'key' | 'value',
  { format, request }: { readonly format: DataFormat; readonly request: RecordRequest },
): Promise<DataWriter> {
  const type = schemaTypes.get(format);
  // As in the REST Proxy, the schema fields are ignored unless the content type names a format with a schema.
  if (type === undefined) return plainWriter(format as PlainFormat);
  const [id, text, message] = ['schema_id', 'schema', 'message_name'].map((name) => request.schemas.get(`${part}_${name}`));
  const subject = `${parameters['topic']}-${part}`;
  const writerOf = (schema: StoredSchema): DataWriter =>
    schemaWriter(message === undefined ? schema : { ...schema, message: nameIn(message, `${part}_message_name`) }, schemas);
  // As in the REST Proxy, the id takes precedence if a client sends both.
  if (id !== undefined) {
    const schemaId = wholeIn(id, `${part}_schema_id`);
    const schema = (await schemas.withId(schemaId, subject)) ?? unknownSchema(schemaId);
    if (schema.type === type) return writerOf(schema);
    throw new RestError(restCodes.invalidSchema, `Invalid schema: schema ${schema.id} has type ${schema.type}, not ${type}`);
  }
  if (text !== undefined) return writerOf(await schemas.withText({ subject, type, text: textIn(text) }));
  // A null key or value needs no schema.
  if (request.records.every((record) => record[part] === null)) return plainWriter('binary');
  const code = part === 'key' ? restCodes.keySchemaMissing : restCodes.valueSchemaMissing;
  throw new RestError(
    code,
    `Request includes ${part}s but does not include ${part} schema: send ${part}_schema or ${part}_schema_id`,
  );
}
