/**
 * `GET /topics/T/events`: the records of a topic as server-sent events, as they come.
 *
 * The id of each event is the position of the stream in all partitions, so brokers keep no state: after a broken connection, a
 * client continues at any broker with `Last-Event-ID` or `?last-event-id=`. Nothing is fetched while the client does not read.
 */
import { Slices } from '@jackdaw/base';
import {
  Consumer,
  fetchBatches,
  isRetriable,
  KafkaError,
  listOffsets,
  sleepUnlessAborted,
  TimeoutError,
  type Cluster,
  type ConsumedRecord,
} from '@jackdaw/client';
import { ApiError, writeAndDrain, type TopicState } from '@jackdaw/http';
import { expectTopicAcl } from '../http/authorization.ts';
import { isAnswered, type Call, type Route } from '../http/call.ts';
import { refusalOf } from '../http/rest-error.ts';
import { isPrefetchFull } from '../records/prefetch-buffers.ts';
import { topicOf } from '../topics/find-topic.ts';
import { eventQueryOf, type EventQuery } from './event-query.ts';
import { eventText } from './event-text.ts';
import { positionText } from './positions.ts';

/** Many proxies close connections that are idle for half a minute, and pages notice by the silence that a machine is gone. */
const heartbeatMs = 10_000;
/** Fetched from each broker at a time, and held while the client does not read. A larger batch comes whole. */
const maxBytes = 256 * 1024;
const maxPartitionBytes = 64 * 1024;
const maxWaitMs = 2_000;
/** Events are written together, up to this length. */
const maxWriteLength = 64 * 1024;
/** Many streams may fetch the same large batch at once. Those without memory for it wait for the others, instead of ending. */
const memoryBackoffMs = 1_000;
const maxMemoryRetries = 10;

export const eventRoutes: readonly Route[] = [{ method: 'GET', path: '/topics/:topic/events', answer: follow }];

async function follow(call: Call): Promise<typeof isAnswered> {
  const { request, response, streams, scope, ask, host } = call;
  const topic = await topicOf(call);
  const query = eventQueryOf(call.query, request, topic);
  await ask(async (cluster) => {
    await expectReadable(call, cluster, topic);
    if (request.method !== 'HEAD') streams.take(scope);
    // After any other status a browser does not reconnect, so temporary errors must not cause one.
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
    });
    // The end of a request is noticed only if its body is read.
    request.resume();
    response.write('retry: 1000\n\n');
    if (request.method === 'HEAD') return;
    scope.keepChecking(() => expectTopicAcl(call, 'READ', topic.name));
    try {
      await new Following(call, cluster, { topic, query }).run();
    } catch (error) {
      // The client reconnects, and then gets the error as a status.
      if (error instanceof ApiError) writeReason(call, error);
      else if (!isRetriable(error) && !(error instanceof KafkaError) && !(error instanceof TimeoutError)) host.onError(error);
    }
  });
  return isAnswered;
}

/** A comment, because a browser reconnects by itself. It tells a person with curl why the stream has ended. */
function writeReason({ response }: Call, error: ApiError): void {
  if (response.destroyed || response.writableEnded) return;
  response.write(`: ${JSON.stringify({ error_code: refusalOf(error)?.code, message: error.message })}\n\n`);
}

/** Before the stream begins, the broker refuses those who may not read, and writes that to the audit log. */
async function expectReadable({ may }: Call, cluster: Cluster, { name: topic }: TopicState): Promise<void> {
  if (may('READ', topic)) return;
  await fetchBatches(cluster, { topic, from: [{ partition: 0, offset: 0 }], isolationLevel: 'read_uncommitted', maxBytes: 1 });
}

class Following {
  readonly #call: Call;
  readonly #cluster: Cluster;
  readonly #topic: TopicState;
  readonly #query: EventQuery;
  /** The next offset for the client, by partition. */
  readonly #offsets = new Map<number, number>();

  constructor(call: Call, cluster: Cluster, { topic, query }: { readonly topic: TopicState; readonly query: EventQuery }) {
    this.#call = call;
    this.#cluster = cluster;
    this.#topic = topic;
    this.#query = query;
    for (const [partition, offset] of query.after ?? []) this.#offsets.set(partition, offset);
  }

  /** Resolves when the topic was deleted. Rejects when the request is aborted. */
  async run(): Promise<void> {
    const { signal, scope, prefetch } = this.#call;
    const { isolationLevel } = this.#query;
    await this.#findStarts(this.#query.after === null ? this.#query.from : 'earliest');
    const limits = { maxBytes, maxPartitionBytes, maxWaitMs };
    const buffer = prefetch.open({ owner: scope.owner, isIdle: () => false, onEvicted: (reason) => scope.abort(reason) });
    const { decode } = buffer;
    const consumer = new Consumer(this.#cluster, { ...limits, isolationLevel, autoOffsetReset: 'earliest', decode });
    const stop = (): void => consumer.interrupt();
    signal.addEventListener('abort', stop);
    try {
      this.#assign(consumer);
      // So that a page knows the position even if the connection breaks before the first record.
      await this.#writePosition();
      while (this.#isThere) {
        signal.throwIfAborted();
        if (this.#isGrown) {
          await this.#findStarts('earliest');
          this.#assign(consumer);
        }
        const records = await this.#poll(consumer);
        if (records.length === 0) await this.#writePosition();
        else await this.#tell(records);
        buffer.onDelivered(records);
      }
    } finally {
      signal.removeEventListener('abort', stop);
      buffer.close();
      await consumer.close();
    }
  }

  async #poll(consumer: Consumer): Promise<ConsumedRecord[]> {
    const { host, signal } = this.#call;
    for (let retries = 0; ; retries++) {
      try {
        return await consumer.poll(heartbeatMs);
      } catch (error) {
        if (!isPrefetchFull(error) || retries >= maxMemoryRetries) throw error;
      }
      await sleepUnlessAborted(host.scheduler, memoryBackoffMs, signal).catch(() => undefined);
      signal.throwIfAborted();
    }
  }

  get #position(): string {
    return positionText(this.#topic, this.#offsets);
  }

  get #isThere(): boolean {
    return this.#call.host.cluster().topicsById.has(this.#topic.id);
  }

  get #isGrown(): boolean {
    return this.#partitions.some((partition) => !this.#offsets.has(partition));
  }

  get #partitions(): readonly number[] {
    const { partitions } = this.#call.host.cluster().topicsById.get(this.#topic.id) ?? this.#topic;
    return this.#query.partitions ?? [...partitions.keys()];
  }

  /** For the partitions in which the client has no position yet. */
  async #findStarts(at: EventQuery['from']): Promise<void> {
    const { name: topic } = this.#topic;
    const { isolationLevel } = this.#query;
    const missing = this.#partitions.filter((partition) => !this.#offsets.has(partition));
    const ask = (wanted: EventQuery['from'], partitions: readonly number[]) =>
      listOffsets(
        this.#cluster,
        partitions.map((partition) => ({ topic, partition, at: wanted })),
        { isolationLevel },
      );
    const found = await ask(at, missing);
    // There is no record of this time or later, so it starts at the end.
    const tooYoung = found.filter(({ offset }) => offset < 0).map(({ partition }) => partition);
    for (const { partition, offset } of [...found, ...(await ask('latest', tooYoung))]) this.#offsets.set(partition, offset);
  }

  #assign(consumer: Consumer): void {
    const { name: topic } = this.#topic;
    consumer.assign(this.#partitions.map((partition) => ({ topic, partition, start: this.#offsets.get(partition) ?? 0 })));
  }

  async #tell(records: readonly ConsumedRecord[]): Promise<void> {
    const { host, schemas, signal } = this.#call;
    expectTopicAcl(this.#call, 'READ', this.#topic.name);
    const slices = new Slices('records as events', host);
    const formats = { key: this.#query.key, value: this.#query.value, schemas };
    let text = '';
    for (const record of records) {
      if (slices.isOver) await new Promise<void>(slices.next);
      signal.throwIfAborted();
      this.#offsets.set(record.partition, record.offset + 1);
      text += await eventText(record, this.#position, { ...formats, slices });
      if (text.length < maxWriteLength) continue;
      await this.#write(text);
      text = '';
    }
    if (text !== '') await this.#write(text);
  }

  /** An event, because a browser tells its page nothing of comments. */
  async #writePosition(): Promise<void> {
    await this.#write(`event: position\nid: ${this.#position}\ndata: {}\n\n`);
  }

  async #write(text: string): Promise<void> {
    await writeAndDrain(this.#call.scope, text);
  }
}
