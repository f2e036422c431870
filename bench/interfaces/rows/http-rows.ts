/**
 * The HTTP gateway, the schema registry and the console's search, beside the same work over the Kafka protocol.
 *
 * The HTTP client runs in this process. In measured rounds it builds its requests beforehand and counts records without parsing
 * them, so that it costs about as little as kcat.
 */
import { randomUUID } from 'node:crypto';
import { fetchBatches, listOffsets } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { BenchError } from '../../run/bench-error.ts';
import { Digest, expectCount } from '../digest.ts';
import { HttpClient, sendConcurrently } from '../http-client.ts';
import { groupOrders, searchedText, type Input, type Order } from '../orders.ts';
import { wallGoal, type Contender, type Row, type Stage, type Trial } from '../row.ts';
import { workTimeoutMs } from '../shell.ts';
import { kcatReads, kcatSearches, kcatWrites } from '../trials.ts';
import { timeClient, withServerUsage, type Usage } from '../usage.ts';

/** The gateway should reach a third of the Kafka protocol's rate. */
const goal = wallGoal(3);
const v2Type = 'application/vnd.kafka.v2+json';
const v2JsonType = 'application/vnd.kafka.json.v2+json';
const bytesPerRequest = 512 * 1_024;
const produceRequestsInFlight = 4;
const lookupsAtFullVolume = 20_000;
const lookupsInFlight = 16;
const schemaCount = 100;

export const httpRows: readonly Row[] = [
  { name: 'gateway-produce', jackdaw: produceLists, peer: kcatWrites, peerTitle: 'kcat', goal },
  { name: 'gateway-produce-stream', jackdaw: produceStream, peer: kcatWrites, peerTitle: 'kcat', goal },
  { name: 'gateway-consume', jackdaw: reading(consumeInGroup), peer: kcatReads, peerTitle: 'kcat', goal },
  { name: 'gateway-events', jackdaw: reading(readEvents), peer: kcatReads, peerTitle: 'kcat', goal },
  { name: 'registry-lookups', jackdaw: lookUpSchemas, peer: fetchSchemaRecords, peerTitle: 'single fetches from `_schemas`' },
  { name: 'console-search', jackdaw: searchInConsole, peer: kcatSearches, peerTitle: 'kcat and grep' },
];

function measure({ broker }: Stage, work: () => Promise<void>): Promise<Usage> {
  return withServerUsage(broker.cluster.pids, () => timeClient(work));
}

/** Returns the input as request bodies of about `bytesPerRequest`. */
function encodeOrders(input: Input, encode: (orders: readonly Order[]) => string): Buffer[] {
  return Array.from(groupOrders(input, bytesPerRequest), (orders) => Buffer.from(encode(orders)));
}

function produceTrial(stage: Stage, send: (topic: string) => Promise<void>): Trial {
  const { broker, input } = stage;
  return async (shouldDigest) => {
    await using topic = await broker.createTopic(input);
    const usage = await measure(stage, () => send(topic.name));
    await broker.expectRecordCount(topic.name, input);
    if (shouldDigest) await broker.expectRecords(topic.name, input, 'keyed');
    return usage;
  };
}

/** Posts lists of records to version 2 of the API. */
function produceLists(stage: Stage): Trial {
  const bodies = encodeOrders(
    stage.input,
    (orders) => `{"records":[${orders.map(({ key, value }) => `{"key":${key},"value":${value}}`).join(',')}]}`,
  );
  return produceTrial(stage, async (topic) => {
    using http = new HttpClient(stage.apiUrl);
    await sendConcurrently(bodies.length, produceRequestsInFlight, async (index) => {
      await http.read(`/topics/${topic}`, { type: v2JsonType, body: bodies[index] ?? '' });
    });
  });
}

/** Sends all records in one request to version 3 of the API. */
async function produceStream(stage: Stage): Promise<Trial> {
  const body = encodeOrders(stage.input, (orders) =>
    orders.map(({ key, value }) => `{"key":{"type":"JSON","data":${key}},"value":{"type":"JSON","data":${value}}}\n`).join(''),
  );
  using setup = new HttpClient(stage.apiUrl);
  const { data } = await setup.readJson<{ data: { cluster_id: string }[] }>('/v3/clusters');
  return produceTrial(stage, async (topic) => {
    using http = new HttpClient(stage.apiUrl);
    await http.read(`/v3/clusters/${data[0]?.cluster_id}/topics/${topic}/records`, { body });
  });
}

/** Takes a part of a response that has only whole records. Returns whether all of the topic's records have arrived. */
type OnRecords = (bytes: Buffer, parse: (text: string) => { readonly value: unknown }[]) => boolean;

function reading(read: (http: HttpClient, topic: string, onRecords: OnRecords) => Promise<void>): Contender {
  return async (stage) => {
    const { broker, input } = stage;
    const topic = await broker.sourceTopic(input);
    return async (shouldDigest) => {
      using http = new HttpClient(stage.apiUrl);
      const digest = new Digest();
      let count = 0;
      const onRecords: OnRecords = (bytes, parse) => {
        count += countRecords(bytes);
        if (shouldDigest) for (const { value } of parse(bytes.toString())) digest.add(JSON.stringify(value));
        return count >= input.count;
      };
      const usage = await measure(stage, () => read(http, topic, onRecords));
      expectCount(count, input.count, 'the responses');
      if (shouldDigest) digest.expectEqual(input.digests.values, 'the responses');
      return usage;
    };
  };
}

/** Every record of a response has an offset, and no order contains that word in quotes. */
const offsetField = Buffer.from('"offset"');

function countRecords(bytes: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(offsetField); at >= 0; at = bytes.indexOf(offsetField, at + offsetField.length)) count++;
  return count;
}

async function consumeInGroup(http: HttpClient, topic: string, onRecords: OnRecords): Promise<void> {
  const group = `/consumers/${randomUUID()}`;
  const consumer = `${group}/instances/reader`;
  const settings = { name: 'reader', format: 'json', 'auto.offset.reset': 'earliest' };
  await http.read(group, { type: v2Type, body: JSON.stringify(settings) });
  await http.read(`${consumer}/subscription`, { type: v2Type, body: JSON.stringify({ topics: [topic] }) });
  const poll = async (): Promise<boolean> =>
    onRecords(await http.read(`${consumer}/records`, { type: v2JsonType }), (text) => JSON.parse(text) as { value: unknown }[]);
  await until(`all records of ${topic}`, poll, { timeoutMs: workTimeoutMs, intervalMs: 0 });
  await http.read(consumer, { method: 'DELETE', type: v2Type });
}

async function readEvents(http: HttpClient, topic: string, onRecords: OnRecords): Promise<void> {
  const parse = (text: string): { value: unknown }[] =>
    text
      .split('\n')
      .filter((line) => line.startsWith('data: {"partition"'))
      .map((line) => JSON.parse(line.slice('data: '.length)) as { value: unknown });
  const response = await http.open(`/topics/${topic}/events?from=earliest`, { type: 'text/event-stream' });
  // The stream never falls silent, because the broker sends positions while there are no records.
  const deadlineMs = performance.now() + workTimeoutMs;
  let partialLine: Buffer = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    const bytes = Buffer.concat([partialLine, chunk]);
    const end = bytes.lastIndexOf('\n') + 1;
    if (onRecords(bytes.subarray(0, end), parse) || performance.now() > deadlineMs) return;
    partialLine = bytes.subarray(end);
  }
}

function lookupCountOf({ input }: Stage): number {
  return Math.ceil(lookupsAtFullVolume * input.volume);
}

/** Registers the schemas unless they exist, and returns their ids. Subject `lookup-N` has a schema with the field `extraN`. */
async function registerSchemas({ apiUrl }: Stage): Promise<number[]> {
  using http = new HttpClient(apiUrl);
  const ids: number[] = [];
  for (let n = 0; n < schemaCount; n++) {
    const fields = ['id', 'customer', 'currency', `extra${n}`].map((name) => ({ name, type: 'string' }));
    const body = JSON.stringify({ schema: JSON.stringify({ type: 'record', name: 'Invoice', fields }) });
    ids.push((await http.readJson<{ id: number }>(`/subjects/lookup-${n}/versions`, { body })).id);
  }
  return ids;
}

/** Alternates between the lookups of a deserializer, by id, and of a serializer, by subject. */
async function lookUpSchemas(stage: Stage): Promise<Trial> {
  const ids = await registerSchemas(stage);
  return async () => {
    using http = new HttpClient(stage.apiUrl);
    return await measure(stage, () =>
      sendConcurrently(lookupCountOf(stage), lookupsInFlight, async (index) => {
        const n = Math.floor(index / 2) % schemaCount;
        const path = index % 2 === 0 ? `/schemas/ids/${ids[n]}` : `/subjects/lookup-${n}/versions/latest`;
        if (!(await http.read(path)).includes(`extra${n}\\"`)) throw new BenchError(`${path} returned another schema`);
      }),
    );
  };
}

/** Fetches one batch of the registry's topic for each lookup. */
async function fetchSchemaRecords(stage: Stage): Promise<Trial> {
  await registerSchemas(stage);
  const topic = '_schemas';
  const admin = await stage.broker.admin();
  const [latest] = await listOffsets(admin, [{ topic, partition: 0, at: 'latest' }]);
  const lastOffset = (latest?.offset ?? 0) - 1;
  // Only a fetch of the last batch is sure to return a single schema.
  const params = {
    topic,
    from: [{ partition: 0, offset: lastOffset }],
    isolationLevel: 'read_uncommitted',
    maxBytes: 1,
  } as const;
  return () =>
    measure(stage, () =>
      sendConcurrently(lookupCountOf(stage), lookupsInFlight, async () => {
        const [range] = await fetchBatches(admin, params);
        if (range?.kind !== 'data') throw new BenchError(`${topic} has no record at offset ${lastOffset}`);
      }),
    );
}

/** The part of the console's `MessagePage` that the search needs. */
interface MessagePage {
  readonly messages: readonly { readonly value: { readonly text?: string } | null }[];
  readonly next: string | null;
}

/** The console truncates long values, so this row checks the number of matches and their text instead of a digest. */
async function searchInConsole(stage: Stage): Promise<Trial> {
  const { broker, input } = stage;
  const path = `/api/v1/topics/${await broker.sourceTopic(input)}/messages?from=start&contains=${searchedText}`;
  return async () => {
    using http = new HttpClient(broker.cluster.consoleUrl ?? '');
    let matchCount = 0;
    const usage = await measure(stage, async () => {
      for (let query: string | null = ''; query !== null;) {
        const { messages, next }: MessagePage = await http.readJson<MessagePage>(path + query);
        if (messages.some(({ value }) => value?.text?.includes(searchedText) !== true)) {
          throw new BenchError(`the console returned a record without "${searchedText}"`);
        }
        matchCount += messages.length;
        query = next === null ? null : `&cursor=${encodeURIComponent(next)}`;
      }
    });
    expectCount(matchCount, input.digests.textMatches.count, "the console's pages");
    return usage;
  };
}
