/**
 * `POST /v3/clusters/C/topics/T/records`: produces an unbounded stream of JSON objects, with one response per record, in order.
 *
 * An error in one record is reported in its response, and the stream continues. An error that affects all records, such as a
 * missing ACL, rejects the request. If the user is deleted or loses the ACL later, the stream ends with that error.
 *
 * A request with a Content-Length is not interactive, so its status waits for the first record that is written. If there is none,
 * the first error becomes the status.
 */
import { asError, Slices } from '@jackdaw/base';
import { chunksOf, expectIdentityEncoding } from '@jackdaw/http';
import { expectTopicAcl } from '../http/authorization.ts';
import { responseSent, type Call, type Route } from '../http/call.ts';
import { expectJson, plainJson } from '../http/media-types.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { JsonStream } from '../json/json-stream.ts';
import { noPartition, writablePartitions } from '../topics/find-topic.ts';
import { expectCluster } from '../v3/resources.ts';
import { maxRecordBytes } from '../records/record-decoder.ts';
import { OrderedResponses } from './ordered-responses.ts';
import { sendCostOf } from './producers.ts';
import { ResponseTexts, StreamedResponse } from './streamed-response.ts';
import type { StreamContext } from './stream-schemas.ts';
import { producerRecordOf, streamedRecordOf, type StreamedRecord } from './streamed-record.ts';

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
  const texts = new ResponseTexts(host, topic);
  const addError = (error: unknown, reservedBytes = 0): void => {
    const text = texts.ofError(error);
    responses.add({ reservedBytes, isComplete: true, toText: () => text });
  };
  const addResponse = (record: StreamedRecord, reservedBytes: number): StreamedResponse => {
    const pending = new StreamedResponse(record, reservedBytes, texts, responses);
    responses.add(pending);
    return pending;
  };
  /** The errors of the records before the response has begun. */
  const heldErrors: unknown[] = [];
  const begin = (): void => {
    response.writeHead(200, { 'content-type': plainJson, 'cache-control': 'no-store' });
    response.flushHeaders();
    scope.keepChecking(() => expectTopicAcl(call, 'WRITE', topic));
    for (const error of heldErrors.splice(0)) addError(error);
  };
  // Send a stream's response headers at once, because some clients wait for them before sending records. If the user lacks WRITE,
  // hold them back, so that the broker's denial of the first record sets the HTTP status.
  const mayWrite = may('WRITE', topic);
  if (mayWrite && coding !== undefined) begin();
  await withClient(async (cluster) => {
    const stream = new JsonStream(maxRecordBytes, scope);
    const slices = new Slices('records of a stream over HTTP', host, { owner: call.scope.owner });
    const context = { topic, schemas: call.schemas, slices, count, responses };
    let isEmpty = true;
    try {
      for await (const chunk of chunksOf(scope)) {
        call.schemas.onRecordsReceived();
        const producer = call.producers.producerFor(cluster, may, topic);
        for (const bytes of stream.push(chunk)) {
          if (slices.isOver) await new Promise<void>(slices.next);
          // Records are sent one after another, so that they keep their order.
          const { record, reservedBytes } = await prepare(call, bytes, context);
          isEmpty = false;
          if (!response.headersSent) {
            try {
              if (record instanceof Error) throw record;
              const delivery = await producer.send(producerRecordOf(topic, record));
              begin();
              addResponse(record, reservedBytes).resolve(delivery);
            } catch (error) {
              if (!mayWrite) throw error;
              scope.release(reservedBytes);
              if (heldErrors.push(error) >= maxHeldErrors) begin();
            }
          } else if (record instanceof Error) addError(record, reservedBytes);
          else producer.dispatch(producerRecordOf(topic, record), addResponse(record, reservedBytes));
          if (!responses.hasRoom) await responses.whenRoom();
        }
      }
      stream.expectEnd();
      if (isEmpty) throw noRecords();
      if (heldErrors.length > 0) throw heldErrors[0];
    } catch (error) {
      if (!response.headersSent) throw error;
      addError(error);
    }
    await responses.whenWritten();
  });
  return responseSent;
}

function noRecords(): RestError {
  return new RestError(restCodes.invalidPayload, 'Payload error. Request body is empty. Data is required.');
}

interface RecordContext extends StreamContext {
  /** The topic's partition count. */
  readonly count: number;
  readonly responses: OrderedResponses;
}

interface PreparedRecord {
  /** An error if the record is invalid. */
  readonly record: StreamedRecord | Error;
  readonly reservedBytes: number;
}

/** Parses a record, and reserves its memory. Throws if the stream cannot continue. */
async function prepare({ scope, signal }: Call, bytes: Buffer, context: RecordContext): Promise<PreparedRecord> {
  const { count, responses } = context;
  const reservedBytes = sendCostOf(bytes.length);
  if (!scope.tryReserve(reservedBytes)) await responses.reserveSoon(reservedBytes);
  try {
    const record = await streamedRecordOf(bytes, context);
    const { partition } = record;
    if (partition !== null && partition >= count) throw noPartition(String(partition), count);
    const encodedBytes = (record.key?.bytes?.length ?? 0) + (record.value?.bytes?.length ?? 0);
    const growth = Math.max(0, encodedBytes - bytes.length) + record.headers.length * headerOverheadBytes;
    if (!scope.tryReserve(growth)) await responses.reserveSoon(growth);
    return { record, reservedBytes: reservedBytes + growth };
  } catch (error) {
    signal.throwIfAborted();
    return { record: asError(error), reservedBytes };
  }
}
