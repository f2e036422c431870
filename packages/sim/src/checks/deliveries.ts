/**
 * Compares the records committed to the schedule and retry topics with those committed to their target topics (D16, D17).
 *
 * - DeliveredOnlyWhenDue: a record arrives only after a leader of its source partition has reached its due time.
 * - DeliveredOnce: no record arrives twice.
 * - WithdrawnNeverDelivered: a record does not arrive if its transaction is open or aborted, or if it was replaced or cancelled
 *   before it was due.
 * - DeliveredAsWritten: a record arrives in the right topic, with its key, value and expected headers.
 *
 * Each record has a unique ticket header. Its due time is computed here, from its headers. The workload waits until `missing`
 * is empty.
 */
import { nodeCodecs, type Partition } from '@jackdaw/broker';
import type { ConsumedRecord } from '@jackdaw/client';
import {
  batchMaxTimestamp,
  batchProducerId,
  decodeRecords,
  isControlBatch,
  isTransactionalBatch,
  readEndTxnMarker,
  type DecodedRecord,
} from '@jackdaw/protocol';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { leadershipOf } from '../workload/leaders.ts';
import { laterTopics, narrowBytes, retryDelaysMs } from '../workload/plan.ts';
import { fail, type Check } from './check.ts';
import { CommittedBatches, nodeOfEvent, wallMsOf } from './committed-batches.ts';

/**
 * The state of a scheduled record. `contested` means that the record was cancelled or replaced after it became due, so it may
 * still be delivered.
 */
type TicketState = 'open' | 'aborted' | 'waiting' | 'withdrawn' | 'contested' | 'delivered';

interface Ticket {
  readonly name: string;
  readonly source: Source;
  readonly record: DecodedRecord;
  readonly dueMs: number;
  /** The topic to which the record must be delivered. */
  readonly target: string;
  state: TicketState;
  wasDue: boolean;
}

/** A partition that holds scheduled records. */
interface Source {
  readonly topic: string;
  readonly partition: number;
  /** The time when the broker appended the next batch, taken from the control record that precedes the batch. */
  writtenMs: number;
  /** The records of open transactions, keyed by producer id. */
  readonly open: Map<number, Ticket[]>;
  readonly byId: Map<string, Ticket>;
  readonly notDue: Set<Ticket>;
}

export const ticketHeader = 'ticket';
const { schedules, retries, payments, letters, narrow } = laterTopics;

export class Deliveries implements Check {
  readonly name = 'Deliveries';
  /** How often each value has been committed to the payments topic and to the dead-letter topic. */
  readonly paymentsSeen = new Map<string, number>();
  readonly deadLettersSeen = new Map<string, number>();
  readonly #committed = new Map<string, CommittedBatches>();
  readonly #sources = new Map<string, Source>();
  readonly #tickets = new Map<string, Ticket>();

  /**
   * Returns the tickets (unique record ids) of the records that have not been delivered yet or are still in an open
   * transaction.
   */
  missing(): string[] {
    return [...this.#tickets.values()].filter(({ state }) => state === 'waiting' || state === 'open').map(({ name }) => name);
  }

  has(ticket: string): boolean {
    return this.#tickets.has(ticket);
  }

  /**
   * Whether any pending record is due according to the partition leader's clock. Records that the target topic rejects are
   * ignored, because the broker reschedules them.
   */
  hasOverdue(cluster: SimCluster): boolean {
    return [...this.#tickets.values()].some(({ state, source, dueMs, target }) => {
      if (state !== 'waiting' || (target === letters && source.topic === schedules)) return false;
      const leadership = leadershipOf(cluster, source.topic, source.partition);
      return leadership === null || dueMs <= wallMsOf(cluster.node(leadership.nodeId));
    });
  }

  afterEvent(cluster: SimCluster): void {
    const node = nodeOfEvent(cluster);
    if (node === null) return;
    for (const topic of Object.values(laterTopics)) {
      for (const replica of node.services?.replicas.ofTopic(topic) ?? []) {
        if (replica.leader === null) continue;
        if (topic === schedules || topic === retries) this.#followSource(node, replica);
        else for (const batch of this.#newBatches(node, replica)) this.#onArrived(topic, batch);
      }
    }
  }

  #newBatches(node: SimNode, replica: Partition): Uint8Array[] {
    let committed = this.#committed.get(replica.name);
    if (committed === undefined) this.#committed.set(replica.name, (committed = new CommittedBatches()));
    return committed.takeNew(node, replica);
  }

  #followSource(node: SimNode, replica: Partition): void {
    const { name, topicName: topic, partition } = replica;
    let source = this.#sources.get(name);
    if (source === undefined) {
      source = { topic, partition, writtenMs: 0, open: new Map(), byId: new Map(), notDue: new Set() };
      this.#sources.set(name, source);
    }
    const nowMs = wallMsOf(node);
    markDue(source, nowMs);
    for (const batch of this.#newBatches(node, replica)) {
      if (!isControlBatch(batch, 0)) this.#onWritten(source, batch);
      else if (batchProducerId(batch, 0) < 0) source.writtenMs = batchMaxTimestamp(batch, 0);
      else onMarker(source, batch);
      markDue(source, nowMs);
    }
  }

  #onWritten(source: Source, batch: Uint8Array): void {
    for (const record of recordsOf(batch)) {
      const name = headerOf(record, ticketHeader) ?? '';
      if (this.#tickets.has(name)) fail('DeliveredOnce', `${name} is in ${source.topic} twice`);
      const ticket: Ticket = { name, source, record, ...planOf(source, record), state: 'open', wasDue: false };
      this.#tickets.set(name, ticket);
      source.notDue.add(ticket);
      const producerId = batchProducerId(batch, 0);
      if (isTransactionalBatch(batch, 0)) source.open.set(producerId, [...(source.open.get(producerId) ?? []), ticket]);
      else takeEffect(ticket);
    }
  }

  #onArrived(topic: string, batch: Uint8Array): void {
    if (isControlBatch(batch, 0)) return;
    for (const record of recordsOf(batch)) {
      const seen = topic === payments ? this.paymentsSeen : topic === letters ? this.deadLettersSeen : null;
      seen?.set(textOf(record.value), (seen.get(textOf(record.value)) ?? 0) + 1);
      const name = headerOf(record, ticketHeader);
      // Only a redelivered payment has the header with the unique record id (the ticket). The original payment has no such
      // header.
      if (name === null && topic === payments) continue;
      const ticket = this.#tickets.get(name ?? '');
      if (ticket === undefined) fail('WithdrawnNeverDelivered', `${name} is in ${topic}, and committed nowhere else`);
      if (ticket.state === 'delivered') fail('DeliveredOnce', `${name} has come to ${topic} again`);
      if (ticket.state !== 'waiting' && ticket.state !== 'contested') {
        fail('WithdrawnNeverDelivered', `${name} is ${ticket.state}, and has come to ${topic}`);
      }
      if (!ticket.wasDue) fail('DeliveredOnlyWhenDue', `${name} has come to ${topic}; no leader's clock was at ${ticket.dueMs}`);
      const [found, expected] = [describeArrival(topic, record), expectedArrival(ticket)];
      if (found !== expected) fail('DeliveredAsWritten', `${name} has come as ${found}, not as ${expected}`);
      ticket.state = 'delivered';
    }
  }
}

function markDue({ notDue }: Source, nowMs: number): void {
  for (const ticket of notDue) {
    if (ticket.dueMs > nowMs) continue;
    ticket.wasDue = true;
    notDue.delete(ticket);
  }
}

function onMarker({ open }: Source, batch: Uint8Array): void {
  const marker = readEndTxnMarker(batch);
  if (marker === null) return;
  for (const ticket of open.get(marker.producerId) ?? []) {
    if (marker.isCommit) takeEffect(ticket);
    else ticket.state = 'aborted';
  }
  open.delete(marker.producerId);
}

function takeEffect(ticket: Ticket): void {
  const { source, record } = ticket;
  ticket.state = record.value === null ? 'withdrawn' : 'waiting';
  const id = headerOf(record, 'deliver-id');
  if (id === null) return;
  const before = source.byId.get(id);
  if (before?.state === 'waiting') before.state = before.wasDue ? 'contested' : 'withdrawn';
  source.byId.set(id, ticket);
}

function planOf({ topic, writtenMs }: Source, record: DecodedRecord): Pick<Ticket, 'dueMs' | 'target'> {
  if (topic === retries) {
    const delayMs = retryDelaysMs[attemptOf(record)];
    return { dueMs: writtenMs + (delayMs ?? 0), target: delayMs === undefined ? letters : payments };
  }
  const at = headerOf(record, 'deliver-at');
  const to = headerOf(record, 'deliver-to') ?? '';
  return {
    dueMs: at === null ? writtenMs + Number(headerOf(record, 'deliver-after')) : Number(at),
    target: to === narrow && (record.value?.length ?? 0) > narrowBytes ? letters : to,
  };
}

function describeArrival(topic: string, record: DecodedRecord): string {
  const of = (name: string): string | null => headerOf(record, name);
  const marks =
    topic === letters
      ? ['topic', 'partition', 'offset', 'delivery.count'].map((name) => of(`__dlq.errors.${name}`))
      : [of('retry-attempt'), of('deliver-to') ?? of('deliver-id') ?? of('deliver-at') ?? of('deliver-after')];
  return JSON.stringify([topic, textOf(record.key), textOf(record.value), ...marks]);
}

function expectedArrival({ target, record, source }: Ticket): string {
  const attempt = source.topic === retries ? String(attemptOf(record) + 1) : null;
  const marks = target === letters ? [source.topic, String(source.partition), String(record.offset), attempt] : [attempt, null];
  return JSON.stringify([target, textOf(record.key), textOf(record.value), ...marks]);
}

function recordsOf(batch: Uint8Array): DecodedRecord[] {
  return decodeRecords(batch, nodeCodecs, { maxDecompressedBytes: 1 << 20 });
}

export function attemptOf(record: Pick<ConsumedRecord, 'headers'>): number {
  return Number(headerOf(record, 'retry-attempt') ?? 0);
}

function headerOf({ headers }: Pick<ConsumedRecord, 'headers'>, name: string): string | null {
  const header = headers.findLast(({ key }) => key === name);
  return header === undefined ? null : textOf(header.value);
}

export function textOf(bytes: Uint8Array | null): string {
  return Buffer.from(bytes ?? []).toString('latin1');
}
