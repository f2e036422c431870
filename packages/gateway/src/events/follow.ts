/**
 * `GET /topics/T/events` streams a topic's records as server-sent events.
 *
 * Each event's ID is the stream's position in all partitions, so brokers keep no state. After a disconnect, a client can resume
 * at any broker with `Last-Event-ID` or `?last-event-id=`. Fetching pauses while the client is not reading, and prefetched
 * records are dropped if another reader needs the memory.
 */
import { Slices } from '@jackdaw/base';
import {
  Consumer,
  fetchBatches,
  isRetriable,
  listOffsets,
  sleepUnlessAborted,
  type Cluster,
  type ConsumedRecord,
} from '@jackdaw/client';
import { onClosed, unavailable, writeAndDrain, writeCostOf, type ApiError, type TopicState } from '@jackdaw/http';
import { expectTopicAcl } from '../http/authorization.ts';
import { responseSent, type Call, type Route } from '../http/call.ts';
import { restProblemOf, type RestProblem } from '../http/rest-error.ts';
import { JsonOutput } from '../json/json-output.ts';
import { isPrefetchFull, lastPositions, type PrefetchBuffer, type RecordPosition } from '../records/prefetch-buffers.ts';
import { topicOf } from '../topics/find-topic.ts';
import { markRecords } from '../records/record-statuses.ts';
import { eventQueryOf, type EventQuery } from './event-query.ts';
import { writeEvent } from './event-text.ts';
import { positionEncoder, positionText } from './positions.ts';

/**
 * The heartbeat interval. Many proxies close connections after 30 idle seconds. Heartbeats also let pages detect a dead broker.
 */
const heartbeatMs = 10_000;
/** The fetch size per broker, held until the client reads it. A larger batch is still fetched in full. */
const maxBytes = 256 * 1024;
const maxPartitionBytes = 64 * 1024;
const maxWaitMs = 2_000;
/** Events are written together, up to this size. */
const maxWriteBytes = 64 * 1024;
/**
 * A stream without memory for its fetched records retries after `memoryBackoffMs`, and fails after `maxPrefetchWaitMs`. The wait
 * is long, because many streams may need the same large batch at once.
 */
const memoryBackoffMs = 100;
const maxPrefetchWaitMs = 60_000;
/**
 * How many bytes a busy stream must write before its prefetched records may be evicted again. Otherwise it could refetch the
 * same batch for every write.
 */
const minTurnBytes = 1024 * 1024;
/** A client counts as slow only after a write has waited this long, since every large write waits briefly. */
const slowWriteMs = 100;

export const eventRoutes: readonly Route[] = [{ method: 'GET', path: '/topics/:topic/events', handle: follow }];

async function follow(call: Call): Promise<typeof responseSent> {
  const { request, response, scope, withClient: offsetsAt, host } = call;
  const topic = await topicOf(call);
  const query = eventQueryOf(call, topic);
  await offsetsAt(async (cluster) => {
    await expectReadable(call, cluster, topic);
    if (request.method !== 'HEAD') takeStreamSlot(call);
    // Send status 200 before fetching anything. Browsers do not reconnect after any other status, so a retriable error must end
    // the stream instead of setting the status.
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store',
      'x-accel-buffering': 'no',
    });
    // Node reports the end of a request only if its body is consumed.
    request.resume();
    response.write('retry: 1000\n\n');
    if (request.method === 'HEAD') return;
    scope.keepChecking(() => expectTopicAcl(call, 'READ', topic.name));
    try {
      await new Following(call, cluster, { topic, query }).run();
    } catch (error) {
      // Just end the stream. The client reconnects and then gets the error as an HTTP status.
      const reason: unknown = scope.signal.aborted ? scope.signal.reason : error;
      const problem = restProblemOf(reason);
      if (problem !== null) writeReason(call, problem);
      if (restProblemOf(error) === null && !isRetriable(error)) host.onError(error);
    }
  });
  return responseSent;
}

/** Writes the error as an SSE comment. Browsers just reconnect, but curl users can see why the stream ended. */
function writeReason({ response }: Call, { code, message }: RestProblem): void {
  if (response.destroyed || response.writableEnded) return;
  response.write(`: ${JSON.stringify({ error_code: code, message })}\n\n`);
}

/** If the user lacks READ, sends a fetch before the stream starts, so that the broker denies and audits it. */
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
  /** Polled records that have not been sent yet, in reverse order. */
  #pending: ConsumedRecord[] = [];
  #isWriting = false;
  #lastWriteMs = 0;
  /** The number of bytes written since the stream last discarded its prefetched records. */
  #turnBytes = 0;
  #rewinds = 0;

  constructor(call: Call, cluster: Cluster, { topic, query }: { readonly topic: TopicState; readonly query: EventQuery }) {
    this.#call = call;
    this.#cluster = cluster;
    this.#topic = topic;
    this.#query = query;
    for (const [partition, offset] of query.after ?? []) this.#offsets.set(partition, offset);
  }

  /** Resolves when the topic was deleted. Rejects when the request is aborted. */
  async run(): Promise<void> {
    const { signal, scope, prefetch, host } = this.#call;
    const { isolationLevel } = this.#query;
    await this.#findStarts(this.#query.after === null ? this.#query.from : 'earliest');
    const limits = { maxBytes, maxPartitionBytes, maxWaitMs };
    const buffer = prefetch.open({
      owner: scope.owner,
      cluster: this.#cluster,
      isIdle: () => this.#isWriting && host.clock.monotonicMs() - this.#lastWriteMs >= slowWriteMs,
      lastActiveMs: () => this.#lastWriteMs,
      hasProgressed: () => this.#turnBytes >= minTurnBytes,
      onEvicted: () => this.#rewind(consumer),
    });
    const { decode } = buffer;
    const consumer: Consumer = new Consumer(this.#cluster, { ...limits, isolationLevel, autoOffsetReset: 'earliest', decode });
    const stop = (): void => consumer.interrupt();
    signal.addEventListener('abort', stop);
    try {
      this.#assign(consumer);
      // Send the position first, so that the client can resume even if it disconnects before the first record.
      await this.#writePosition();
      while (this.#isThere) {
        signal.throwIfAborted();
        if (this.#isGrown) {
          await this.#findStarts('earliest');
          this.#assign(consumer);
        }
        const polled = await this.#poll(consumer, buffer);
        if (polled.length === 0) await this.#writePosition(this.#describeOpenTransactions(consumer));
        // Many streams receive records at the same moment. Schedule them like new requests, so that they cannot starve other
        // requests.
        else await scope.nextTurn('start');
        const missingBytes = await this.#writePending();
        buffer.onDelivered(polled);
        if (missingBytes === 0) continue;
        // Release the records while waiting for memory, and refetch them afterwards.
        buffer.clear();
        this.#rewind(consumer);
        await scope.reserveAhead(missingBytes);
      }
    } finally {
      signal.removeEventListener('abort', stop);
      buffer.close();
      await consumer.close();
    }
  }

  /**
   * Polls records into `#pending`, and returns their last positions. It does not return the records, because a reference to one
   * would keep its whole fetch in memory after an eviction.
   */
  async #poll(consumer: Consumer, buffer: PrefetchBuffer): Promise<RecordPosition[]> {
    const { host, signal } = this.#call;
    const endMs = host.clock.monotonicMs() + maxPrefetchWaitMs;
    for (;;) {
      try {
        const rewinds = this.#rewinds;
        let records = await consumer.poll(heartbeatMs);
        if (this.#query.isolationLevel === 'read_uncommitted') records = await markRecords(this.#call, this.#cluster, records);
        // If the buffer was evicted during the poll, discard the result. The rewind fetches these records again, and they must
        // not be sent twice.
        if (rewinds !== this.#rewinds && records.length > 0) {
          this.#rewind(consumer);
          continue;
        }
        this.#pending = records.toReversed();
        return lastPositions(records);
      } catch (error) {
        if (!isPrefetchFull(error) || host.clock.monotonicMs() >= endMs) throw error;
      }
      do {
        await sleepUnlessAborted(host.scheduler, memoryBackoffMs, signal).catch(() => undefined);
        signal.throwIfAborted();
        if (host.clock.monotonicMs() - this.#lastWriteMs >= heartbeatMs) await this.#writePosition();
      } while (!buffer.tryReserveAhead() && host.clock.monotonicMs() < endMs);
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

  /** Looks up the start offsets of the partitions that have no position yet. */
  async #findStarts(at: EventQuery['from']): Promise<void> {
    const { name: topic } = this.#topic;
    const { isolationLevel } = this.#query;
    const missing = this.#partitions.filter((partition) => !this.#offsets.has(partition));
    const offsetsAt = (target: EventQuery['from'], partitions: readonly number[]) =>
      listOffsets(
        this.#cluster,
        partitions.map((partition) => ({ topic, partition, at: target })),
        { isolationLevel },
      );
    const found = await offsetsAt(at, missing);
    // No record has this timestamp or a later one, so start at the end.
    const pastEnd = found.filter(({ offset }) => offset < 0).map(({ partition }) => partition);
    for (const { partition, offset } of [...found, ...(await offsetsAt('latest', pastEnd))]) this.#offsets.set(partition, offset);
  }

  #assign(consumer: Consumer): void {
    const { name: topic } = this.#topic;
    const known = this.#partitions.filter((partition) => this.#offsets.has(partition));
    consumer.assign(known.map((partition) => ({ topic, partition, start: this.#offsets.get(partition) ?? 0 })));
  }

  /** Discards the prefetched records. The next poll resumes after the last event that was sent. */
  #rewind(consumer: Consumer): void {
    this.#pending = [];
    this.#turnBytes = 0;
    this.#rewinds++;
    this.#assign(consumer);
  }

  /**
   * Writes the pending records as events. Returns 0 when done, or the bytes that the next write needs if it stopped for lack of
   * memory.
   */
  async #writePending(): Promise<number> {
    const { host, scope } = this.#call;
    if (this.#pending.length > 0) expectTopicAcl(this.#call, 'READ', this.#topic.name);
    const slices = new Slices('records as events', host, { owner: scope.owner });
    while (this.#pending.length > 0) {
      const before = [...this.#offsets];
      const text = await this.#nextEvents(slices);
      const cost = writeCostOf(text);
      if (!scope.tryReserveAhead(cost)) {
        for (const [partition, offset] of before) this.#offsets.set(partition, offset);
        return cost;
      }
      this.#turnBytes += text.length;
      await this.#write(text);
    }
    return 0;
  }

  async #nextEvents(slices: Slices): Promise<Buffer> {
    const { schemas, signal } = this.#call;
    schemas.onRecordsReceived();
    const formats = { key: this.#query.key, value: this.#query.value, schemas, slices };
    const output = new JsonOutput();
    let current: { readonly partition: number; readonly encodeId: (offset: number) => string } | undefined;
    while (output.sizeBytes < maxWriteBytes) {
      if (slices.isOver) await new Promise<void>(slices.next);
      signal.throwIfAborted();
      const record = this.#pending.pop();
      if (record === undefined) break;
      const { partition, offset } = record;
      if (current?.partition !== partition)
        current = { partition, encodeId: positionEncoder(this.#topic, this.#offsets, partition) };
      this.#offsets.set(partition, offset + 1);
      const writing = writeEvent(output, record, current.encodeId(offset + 1), formats);
      if (writing instanceof Promise) await writing;
    }
    return output.toBytes();
  }

  /** Sends the position as an event, because browsers do not expose SSE comments to pages. */
  async #writePosition(data = {}): Promise<void> {
    await this.#write(`event: position\nid: ${this.#position}\ndata: ${JSON.stringify(data)}\n\n`);
  }

  #describeOpenTransactions({ openTransactions }: Consumer): object {
    if (openTransactions.length === 0) return {};
    return { open_transactions: openTransactions.map(({ partition, offset }) => ({ partition, offset })) };
  }

  async #write(text: string | Buffer): Promise<void> {
    this.#isWriting = true;
    this.#lastWriteMs = this.#call.host.clock.monotonicMs();
    await writeAndDrain(this.#call.scope, text);
    this.#isWriting = false;
  }
}

/**
 * Takes one of the broker's limited event stream slots until the response is closed. At the limit, a user with less than an equal
 * share of the slots may take this one, which aborts the stream.
 */
function takeStreamSlot({ scope, streams, host }: Call): void {
  const tooMany = (): ApiError => {
    const usage = `${scope.owner} has ${streams.usedBy(scope.owner)} open event streams; close some, or use another broker`;
    return unavailable(`${usage}. ${host.limits.explain('eventStreams')}`, 'TOO_MANY_STREAMS');
  };
  scope.signal.throwIfAborted();
  const slot = streams.open(scope.owner, () => scope.abort(tooMany()));
  if (!slot.tryGrow(1)) throw tooMany();
  onClosed(scope, () => slot.release());
}
