/**
 * `POST /topics/T` and `/topics/T/partitions/P`: produces a list of records. The response has an offset or an error for each.
 */
import { Slices } from '@jackdaw/base';
import type { Cluster, ProducerRecord, RecordContents } from '@jackdaw/client';
import { readBody } from '@jackdaw/http';
import { encodeBatch } from '@jackdaw/protocol';
import type { StoredSchema } from '@jackdaw/schemas';
import type { RouteResponse, Call, Route } from '../http/call.ts';
import { isPlainJson, mediaTypeOf, sentFormat } from '../http/media-types.ts';
import { restCodes, RestError, statusOf } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { andThen, type MaybePromise } from '../maybe-promise.ts';
import { schemaTypes, type DataFormat, type PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { expectReadableSize } from '../records/record-decoder.ts';
import { unknownSchema } from '../records/schema-codecs.ts';
import { noPartition, partitionIn, writablePartitions } from '../topics/find-topic.ts';
import { sendCostOf } from './producers.ts';
import { nameIn, recordRequestOf, wholeIn, type RecordRequest } from './record-request.ts';
import { RecordResult } from './record-result.ts';

/** An upper bound of what a batch adds to the key and value of its only record. */
const maxFramingBytes = 100;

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
  const topic = call.parameters['topic'] ?? '';
  const maxMessageBytes = call.host.maxMessageBytes(topic);
  const encoded: ProducerRecord[] = [];
  const add = (key: Uint8Array | null, value: Uint8Array | null, target: number | null): MaybePromise<void> => {
    expectReadableSize({ key, value, headers: [] });
    const dataBytes = (key?.length ?? 0) + (value?.length ?? 0);
    if (dataBytes + maxFramingBytes > maxMessageBytes) expectFitsTopic(call, { key, value }, encoded.length);
    encoded.push(target === null ? { topic, key, value } : { topic, key, value, partition: target });
    const cost = sendCostOf(dataBytes);
    return call.scope.tryReserve(cost) ? undefined : call.scope.reserveSoon(cost);
  };
  await request.forEachRecord((record) => {
    const target = partition ?? record.partition;
    if (record.partition !== null && record.partition !== target) {
      throw new RestError(restCodes.invalidPayload, `a record has partition ${record.partition}, but the path names ${target}`);
    }
    if (target !== null && target >= count) throw noPartition(String(target), count);
    return andThen(writers.key.write(record.key, slices), (key) =>
      andThen(writers.value.write(record.value, slices), (value) => add(key, value, target)),
    );
  });
  call.scope.tryReserveAhead(0);
  // Send only now that every record has been encoded, so that nothing is written unless all records are valid.
  return responseOf(await call.withClient((cluster) => send(call, cluster, { encoded, slices })), writers);
}

/** Rejects the request if the topic would reject this record, so that the other records are not written without it. */
function expectFitsTopic({ host, parameters, may }: Call, { key, value }: Omit<RecordContents, 'headers'>, index: number): void {
  const topic = parameters['topic'] ?? '';
  const maxBytes = host.maxMessageBytes(topic);
  // A user who may not write gets the broker's denial instead.
  if (!may('WRITE', topic)) return;
  const batchBytes = encodeBatch({ records: [{ key, value, timestamp: 0 }] }, host.codecs).length;
  if (batchBytes <= maxBytes) return;
  const sizes = `records[${index}] takes ${batchBytes} bytes, but the topic's max.message.bytes is ${maxBytes}`;
  throw new RestError(restCodes.tooLarge, `${sizes}, so no record was written; send a smaller record, or raise that config`);
}

async function send(
  { producers, may, host, parameters }: Call,
  cluster: Cluster,
  { encoded, slices }: { readonly encoded: ProducerRecord[]; readonly slices: Slices },
): Promise<RecordResult[]> {
  const producer = producers.producerFor(cluster, may, parameters['topic'] ?? '');
  const results: RecordResult[] = [];
  const { promise: allSettled, resolve } = Promise.withResolvers<RecordResult[]>();
  let pending = encoded.length;
  const onSettled = (unexpected?: Error): void => {
    if (unexpected !== undefined) host.onError(unexpected);
    if (--pending === 0) resolve(results);
  };
  // Empty the list, so that it does not keep the records alive while they wait for their acknowledgements.
  for (const record of encoded.splice(0)) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const result = new RecordResult(onSettled);
    results.push(result);
    producer.dispatch(record, result);
  }
  return allSettled;
}

/**
 * Builds the response. As in the REST Proxy, a request that was written in part has status 200. If no record was written, or the
 * user is not authorized, that error sets the HTTP status in addition to the per-record errors.
 */
function responseOf(offsets: readonly RecordResult[], { key, value }: RecordWriters): RouteResponse {
  const denied = offsets.find(({ error_code: code }) => code === restCodes.forbidden || code === restCodes.unauthenticated);
  const failure = denied ?? (offsets.every(({ error_code: code }) => code !== null) ? offsets[0] : undefined);
  const problem = failure === undefined ? {} : { error_code: failure.error_code, message: failure.error };
  const status = statusOf(failure?.error_code ?? 200);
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
  { schemas, parameters, request: httpRequest }: Call,
  part: 'key' | 'value',
  { format, request }: { readonly format: DataFormat; readonly request: RecordRequest },
): Promise<DataWriter> {
  const type = schemaTypes.get(format);
  const [id, text, message] = ['schema_id', 'schema', 'message_name'].map((name) => request.schemas.get(`${part}_${name}`));
  if (type === undefined) {
    // As in the REST Proxy, the schema fields are ignored if the client has chosen a format without a schema. `application/json`
    // chooses nothing, and the data would be stored in a form that the schema's readers cannot decode.
    if ((id === undefined && text === undefined) || !isPlainJson(httpRequest)) return plainWriter(format as PlainFormat);
    const problem = `The request has a ${part} schema, which application/json does not use`;
    const remedy = `send the content type ${mediaTypeOf('avro')}, or that for jsonschema or protobuf`;
    throw new RestError(restCodes.unsupportedMediaType, `${problem}; ${remedy}`);
  }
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
  if (!request.hasData[part]) return plainWriter('binary');
  const code = part === 'key' ? restCodes.keySchemaMissing : restCodes.valueSchemaMissing;
  throw new RestError(
    code,
    `Request includes ${part}s but does not include ${part} schema: send ${part}_schema or ${part}_schema_id`,
  );
}
