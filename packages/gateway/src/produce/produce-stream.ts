/**
 * `POST /v3/clusters/C/topics/T/records`: produces an unbounded stream of JSON objects, with one response per record, in order.
 *
 * An error in one record is reported in its response, and the stream continues. An error that affects all records, such as a
 * missing ACL, rejects the request. If the user is deleted or loses the ACL later, the stream ends with that error.
 *
 * A request with a Content-Length is not interactive, so its status waits for the first record that is written. If there is none,
 * the first error becomes the status.
 */
import { Slices } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import { chunksOf, expectIdentityEncoding } from '@jackdaw/http';
import { expectTopicAcl } from '../http/authorization.ts';
import { responseSent, type Call, type Route } from '../http/call.ts';
import { expectJson, plainJson } from '../http/media-types.ts';
import { restProblemOf, restCodes, RestError } from '../http/rest-error.ts';
import { JsonStream } from '../json/json-stream.ts';
import { noPartition, writablePartitions } from '../topics/find-topic.ts';
import { expectCluster } from '../v3/resources.ts';
import { maxRecordBytes } from '../records/record-decoder.ts';
import { OrderedResponses } from './ordered-responses.ts';
import { sendCostOf } from './producers.ts';
import { streamedRecordOf, type StreamedData, type StreamedRecord } from './streamed-record.ts';

/** The estimated object overhead of one header. */
const headerOverheadBytes = 200;

/** A request whose first records all fail gets status 200 after this many, because their errors take memory. */
const maxHeldErrors = 100;

export const streamRoutes: readonly Route[] = [
  { method: 'POST', path: '/v3/clusters/:cluster/topics/:topic/records', handle: produceStream },
];

/** Whether the path is the streaming produce route, whose body is unbounded. */
export function isEndlessPath(path: string): boolean {
  return /^\/v3\/clusters\/[^/]+\/topics\/[^/]+\/records\/?$/.test(path);
}

async function produceStream(call: Call): Promise<typeof responseSent> {
  const { request, response, host, may, parameters, withClient, scope } = call;
  const topic = parameters['topic'] ?? '';
  expectJson(request);
  expectIdentityEncoding(request);
  expectCluster(call);
  const { 'content-length': length, 'transfer-encoding': coding } = request.headers;
  if (coding === undefined && Number(length ?? 0) === 0) throw noRecords();
  const count = await writablePartitions(call);
  const responses = new OrderedResponses(scope);
  /** The errors of the records before the response has begun. */
  const heldErrors: unknown[] = [];
  const begin = (): void => {
    response.writeHead(200, { 'content-type': plainJson, 'cache-control': 'no-store' });
    response.flushHeaders();
    scope.keepChecking(() => expectTopicAcl(call, 'WRITE', topic));
    for (const error of heldErrors.splice(0)) responses.add(Promise.resolve(errorText(call, error)), 0);
  };
  // Send a stream's response headers at once, because some clients wait for them before sending records. If the user lacks WRITE,
  // hold them back, so that the broker's denial of the first record sets the HTTP status.
  const mayWrite = may('WRITE', topic);
  if (mayWrite && coding !== undefined) begin();
  await withClient(async (cluster) => {
    const stream = new JsonStream(maxRecordBytes, scope);
    const slices = new Slices('records of a stream over HTTP', host, { owner: call.scope.owner });
    let isEmpty = true;
    try {
      for await (const chunk of chunksOf(scope)) {
        call.schemas.onRecordsReceived();
        for (const bytes of stream.push(chunk)) {
          if (slices.isOver) await new Promise<void>(slices.next);
          // Records are sent one after another, so that they keep their order.
          const sent = await send(call, cluster, { bytes, count, slices, responses });
          isEmpty = false;
          if (!response.headersSent) {
            try {
              await sent.response;
            } catch (error) {
              if (!mayWrite) throw error;
              scope.release(sent.reservedBytes);
              if (heldErrors.push(error) >= maxHeldErrors) begin();
              continue;
            }
            begin();
          }
          responses.add(
            sent.response.catch((error: unknown) => errorText(call, error)),
            sent.reservedBytes,
          );
          await responses.whenRoom();
        }
      }
      stream.expectEnd();
      if (isEmpty) throw noRecords();
      if (heldErrors.length > 0) throw heldErrors[0];
    } catch (error) {
      if (!response.headersSent) throw error;
      responses.add(Promise.resolve(errorText(call, error)), 0);
    }
    await responses.whenWritten();
  });
  return responseSent;
}

function noRecords(): RestError {
  return new RestError(restCodes.invalidPayload, 'Payload error. Request body is empty. Data is required.');
}

interface Sent {
  /** The record's response text. The promise may reject. */
  readonly response: Promise<string>;
  readonly reservedBytes: number;
}

interface NextRecord {
  readonly bytes: Buffer;
  /** The topic's partition count. */
  readonly count: number;
  readonly slices: Slices;
  readonly responses: OrderedResponses;
}

/** Resolves once the record has been passed to the producer or rejected. Throws if the stream cannot continue. */
async function send(call: Call, cluster: Cluster, { bytes, count, slices, responses }: NextRecord): Promise<Sent> {
  let reservedBytes = sendCostOf(bytes.length);
  await responses.reserve(reservedBytes);
  try {
    const record = await streamedRecordOf(bytes, {
      topic: call.parameters['topic'] ?? '',
      schemas: call.schemas,
      slices,
    });
    const { partition } = record;
    if (partition !== null && partition >= count) throw noPartition(String(partition), count);
    const encodedBytes = (record.key?.bytes?.length ?? 0) + (record.value?.bytes?.length ?? 0);
    const growth = Math.max(0, encodedBytes - bytes.length) + record.headers.length * headerOverheadBytes;
    await responses.reserve(growth);
    reservedBytes += growth;
    return { response: produce(call, cluster, record), reservedBytes };
  } catch (error) {
    call.signal.throwIfAborted();
    return { response: Promise.reject(error instanceof Error ? error : new Error(String(error))), reservedBytes };
  }
}

async function produce({ producers, may, host, parameters }: Call, cluster: Cluster, record: StreamedRecord): Promise<string> {
  const { partition, key, value, headers, timestamp } = record;
  const written = await producers.send(cluster, may, {
    topic: parameters['topic'] ?? '',
    key: key?.bytes ?? null,
    value: value?.bytes ?? null,
    headers,
    ...(partition !== null && { partition }),
    ...(timestamp !== null && { timestamp }),
  });
  const response = {
    error_code: 200,
    cluster_id: host.clusterId(),
    topic_name: written.topic,
    partition_id: written.partition,
    offset: written.offset,
    timestamp: new Date(written.timestamp).toISOString(),
    ...(key !== null && { key: described(key) }),
    ...(value !== null && { value: described(value) }),
  };
  return `${JSON.stringify(response)}\r\n`;
}

function described({ type, subject, schemaId, schemaVersion, bytes }: StreamedData): object {
  const schema =
    schemaId === null ? {} : { schema_id: schemaId, ...(subject !== null && { subject, schema_version: schemaVersion }) };
  return { type, ...schema, size: bytes?.length ?? 0 };
}

function errorText({ host }: Call, error: unknown): string {
  const problem = restProblemOf(error);
  if (problem === null) host.onError(error);
  const { code, message } = problem ?? { code: 500, message: "internal error; see the broker's log" };
  return `${JSON.stringify({ error_code: code, message })}\r\n`;
}
