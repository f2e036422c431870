/**
 * `POST /topics/T` and `/topics/T/partitions/P`: produces a list of records. The response has an offset or an error for each.
 */
import { Slices } from '@jackdaw/base';
import type { Cluster, ProducerRecord } from '@jackdaw/client';
import { readBody, unavailable } from '@jackdaw/http';
import { maxBodyBytes } from '../http/bodies.ts';
import type { Answer, Call, Route } from '../http/call.ts';
import { sentFormat } from '../http/media-types.ts';
import { refusalOf, restCodes, statusOf } from '../http/rest-error.ts';
import { expectReadableSize } from '../records/record-decoder.ts';
import { noPartition, partitionIn, writablePartitions } from '../topics/find-topic.ts';
import { sendCostOf } from './producers.ts';
import { produceCostOf, recordRequestOf } from './record-request.ts';
import { writersFor, type RecordWriters } from './record-schemas.ts';

interface Place {
  readonly partition: number | null;
  readonly offset: number | null;
  readonly error_code: number | null;
  readonly error: string | null;
}

/** The time limit for converting all keys and values of a request. */
const maxEncodingMs = 60_000;

export const produceRoutes: readonly Route[] = [
  { method: 'POST', path: '/topics/:topic', answer: produce },
  { method: 'POST', path: '/topics/:topic/partitions/:partition', answer: produce },
];

async function produce(call: Call): Promise<Answer> {
  const format = sentFormat(call.request);
  const body = await readBody(call.scope, maxBodyBytes);
  const count = await writablePartitions(call);
  const { partition: wanted } = call.parameters;
  const partition = wanted === undefined ? null : partitionIn(wanted, count);
  const slices = new Slices('records sent over HTTP', call.host, { owner: call.scope.owner });
  await call.scope.admitStep(produceCostOf(body.length));
  const request = await recordRequestOf(body, slices, call.scope);
  call.scope.tryReserveAhead(produceCostOf(body.length, request.records.length));
  const writers = await writersFor(call, format, request);
  const encoded: ProducerRecord[] = [];
  const endMs = call.host.clock.monotonicMs() + maxEncodingMs;
  for (const record of request.records) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (call.host.clock.monotonicMs() > endMs) {
      throw unavailable(`only ${encoded.length} records were converted in ${maxEncodingMs} ms, and none was written; send fewer`);
    }
    const place = partition ?? record.partition;
    if (place !== null && place >= count) throw noPartition(String(place), count);
    const key = record.key === null ? null : await writers.key.write(record.key, slices);
    const value = record.value === null ? null : await writers.value.write(record.value, slices);
    expectReadableSize({ key, value, headers: [] });
    const cost = sendCostOf((key?.length ?? 0) + (value?.length ?? 0));
    if (!call.scope.tryReserve(cost)) await call.scope.reserveSoon(cost);
    encoded.push({ topic: call.parameters['topic'] ?? '', key, value, ...(place !== null && { partition: place }) });
  }
  call.scope.tryReserveAhead(0);
  // Nothing is written unless all records are valid.
  return answerOf(await call.ask((cluster) => send(call, cluster, { encoded, slices })), writers);
}

async function send(
  { producers, may, host }: Call,
  cluster: Cluster,
  { encoded, slices }: { readonly encoded: readonly ProducerRecord[]; readonly slices: Slices },
): Promise<Place[]> {
  const places: Promise<Place>[] = [];
  for (const record of encoded) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const sending = producers.send(cluster, may, record);
    places.push(
      sending.then(
        ({ partition, offset }) => ({ partition, offset, error_code: null, error: null }),
        (error: unknown) => {
          const refusal = refusalOf(error);
          if (refusal === null) host.onError(error);
          const { code, message } = refusal ?? { code: restCodes.kafka, message: "internal error; see the broker's log" };
          return { partition: null, offset: null, error_code: code, error: message };
        },
      ),
    );
  }
  return Promise.all(places);
}

/** Builds the response. An authorization failure sets the HTTP status in addition to the per-record errors. */
function answerOf(offsets: readonly Place[], { key, value }: RecordWriters): Answer {
  const refused = offsets.find(({ error_code: code }) => code === restCodes.forbidden || code === restCodes.unauthenticated);
  const problem = refused === undefined ? {} : { error_code: refused.error_code, message: refused.error };
  const status = refused === undefined ? 200 : statusOf(refused.error_code ?? restCodes.forbidden);
  const schemas = { key_schema_id: key.schema?.id ?? null, value_schema_id: value.schema?.id ?? null };
  return { status, text: JSON.stringify({ ...problem, offsets, ...schemas }) };
}
