/**
 * Sends the markers of decided transactions to their partitions' leaders, and retries until each is written.
 *
 * Markers for a busy broker are batched into its next request. Leaders are looked up again on each attempt. Every partition
 * existed when it was added to the transaction, so one that is missing now has been deleted and needs no marker.
 */
import { assert, type Clock, type NodeId, type Scheduler } from '@jackdaw/base';
import { markerOutcome, type MarkerRequest, type TopicPartition } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type WriteTxnMarkersRequestDraft, type WriteTxnMarkersResponse } from '@jackdaw/protocol';
import { peerApis } from '../peers/peer-apis.ts';
import type { PeerClient } from '../peers/peer-client.ts';
import { PeerError } from '../peers/peer-client.ts';

export interface MarkerSenderOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly image: () => MetadataImage;
  readonly peers: PeerClient;
  readonly timeoutMs: () => number;
  readonly onFailure: (error: unknown) => void;
}

/** Keeps new commits from being sent, so that no transaction is committed in only some of its partitions. */
export interface CommitHold {
  /** Resolves when the commits that were already being sent have ended, or when the hold is released. */
  readonly drained: Promise<void>;
  release(): void;
}

/** Tracks how many of one transaction's partitions still lack their marker. */
interface Delivery {
  readonly order: MarkerRequest;
  missing: number;
  isOver: boolean;
}

/** The part of a delivery that goes to one broker. */
interface MarkerBatch {
  readonly delivery: Delivery;
  readonly partitions: TopicPartition[];
  /** The backoff before the next retry. */
  readonly backoffMs: number;
}

interface Destination {
  waiting: MarkerBatch[];
  requests: number;
}

/**
 * The in-flight requests per broker, beyond which markers are batched. Several are allowed so that a slow partition blocks no
 * others.
 */
const maxRequests = 4;
/** Bounds the markers in flight: many transactions with thousands of partitions each can end at the same time. */
const maxMarkersPerRequest = 1_000;
const initialBackoffMs = 10;
const maxBackoffMs = 250;

export class MarkerSender {
  readonly #options: MarkerSenderOptions;
  readonly #destinations = new Map<NodeId, Destination>();
  #isClosed = false;
  /** The commits that are being sent, oldest first, with their start times. */
  readonly #commits = new Map<Delivery, number>();
  #hold: { readonly orders: MarkerRequest[]; readonly onDrained: () => void } | null = null;
  #withoutLeader = 0;

  constructor(options: MarkerSenderOptions) {
    this.#options = options;
  }

  /** The number of markers that are waiting for their partition to have a leader. */
  get withoutLeader(): number {
    return this.#withoutLeader;
  }

  /** The commit that has been in progress for the longest time, or null. */
  get oldestCommit(): { readonly transactionalId: string; readonly ageMs: number } | null {
    for (const [{ order }, startedMs] of this.#commits) {
      return { transactionalId: order.transactionalId, ageMs: this.#options.clock.monotonicMs() - startedMs };
    }
    return null;
  }

  /**
   * Holds back the markers of newly committed transactions until the hold is released. Abort markers are still sent. The caller
   * must release the hold soon, and before it takes another.
   */
  holdCommits(): CommitHold {
    assert(this.#hold === null, 'commits are held once at a time');
    const orders: MarkerRequest[] = [];
    const { promise: drained, resolve: onDrained } = Promise.withResolvers<void>();
    this.#hold = { orders, onDrained };
    if (this.#commits.size === 0) onDrained();
    const release = (): void => {
      this.#hold = null;
      onDrained();
      for (const order of orders) this.send(order);
    };
    return { drained, release };
  }

  send(order: MarkerRequest): void {
    if (order.isCommit && this.#hold !== null) {
      this.#hold.orders.push(order);
      return;
    }
    const delivery: Delivery = { order, missing: order.partitions.length, isOver: false };
    if (order.isCommit) this.#commits.set(delivery, this.#options.clock.monotonicMs());
    // Start asynchronously, so that the calling coordinator is not re-entered.
    const begin = (): void => {
      if (delivery.missing === 0) this.#end(delivery, true);
      else this.#dispatch({ delivery, partitions: [...order.partitions], backoffMs: initialBackoffMs });
    };
    this.#options.scheduler.defer(begin);
  }

  close(): void {
    this.#isClosed = true;
  }

  #end(delivery: Delivery, isWritten: boolean): void {
    if (delivery.isOver) return;
    delivery.isOver = true;
    if (this.#commits.delete(delivery) && this.#commits.size === 0) this.#hold?.onDrained();
    if (isWritten && !this.#isClosed) delivery.order.onWritten();
  }

  #settle(delivery: Delivery, count: number): void {
    assert(count <= delivery.missing, 'the marker of each partition is counted once (C10)', delivery.order.transactionalId);
    delivery.missing -= count;
    if (delivery.missing === 0) this.#end(delivery, true);
  }

  #dispatch({ delivery, partitions, backoffMs }: MarkerBatch): void {
    if (this.#isClosed || !delivery.order.shouldRetry()) {
      this.#end(delivery, false);
      return;
    }
    const image = this.#options.image();
    const byLeader = new Map<NodeId, TopicPartition[]>();
    let deleted = 0;
    for (const one of partitions) {
      const registration = image.topicByName(one.topic)?.partitions.get(one.partition);
      if (registration === undefined) {
        deleted++;
        continue;
      }
      const ofLeader = byLeader.get(registration.leader);
      if (ofLeader === undefined) byLeader.set(registration.leader, [one]);
      else ofLeader.push(one);
    }
    for (const [leader, ofLeader] of byLeader) {
      const batch = { delivery, partitions: ofLeader, backoffMs };
      if (leader < 0) this.#awaitLeader(batch);
      else this.#enqueue(leader, batch);
    }
    this.#settle(delivery, deleted);
  }

  #awaitLeader(batch: MarkerBatch): void {
    const count = batch.partitions.length;
    this.#withoutLeader += count;
    this.#retryLater(batch, () => (this.#withoutLeader -= count));
  }

  #retryLater({ backoffMs, ...batch }: MarkerBatch, onOver?: () => void): void {
    const next = { ...batch, backoffMs: Math.min(2 * backoffMs, maxBackoffMs) };
    this.#options.scheduler.setTimer(backoffMs, () => {
      onOver?.();
      this.#dispatch(next);
    });
  }

  #enqueue(brokerId: NodeId, batch: MarkerBatch): void {
    let destination = this.#destinations.get(brokerId);
    if (destination === undefined) this.#destinations.set(brokerId, (destination = { waiting: [], requests: 0 }));
    const { waiting, requests } = destination;
    waiting.push(batch);
    if (waiting.length > 1 || requests >= maxRequests) return;
    // Defer, so that transactions decided in the same turn share a request.
    this.#options.scheduler.defer(() => this.#request(brokerId, destination));
  }

  #request(brokerId: NodeId, destination: Destination): void {
    if (destination.waiting.length === 0 || destination.requests >= maxRequests || this.#isClosed) return;
    const batches = takeRequest(destination);
    destination.requests++;
    const { peers, timeoutMs, onFailure } = this.#options;
    const pending = peers.call(brokerId, peerApis.writeTxnMarkers, { request: requestOf(batches), timeoutMs: timeoutMs() });
    const settled = pending.then(
      (response) => this.#onResponse(batches, response),
      (error: unknown) => {
        if (!(error instanceof PeerError)) onFailure(error);
        for (const batch of batches) this.#retryLater(batch);
      },
    );
    void settled.finally(() => {
      destination.requests--;
      this.#request(brokerId, destination);
    });
    if (destination.waiting.length > 0) this.#options.scheduler.defer(() => this.#request(brokerId, destination));
  }

  #onResponse(batches: readonly MarkerBatch[], { markers }: WriteTxnMarkersResponse): void {
    for (const [index, { delivery, partitions, backoffMs }] of batches.entries()) {
      const errors = errorsOf(markers[index]);
      const retried: TopicPartition[] = [];
      let written = 0;
      for (const one of partitions) {
        const outcome = markerOutcome(errors.get(`${one.partition}-${one.topic}`) ?? ErrorCode.UNKNOWN_SERVER_ERROR);
        if (outcome === 'written') written++;
        else retried.push(one);
      }
      if (retried.length > 0) this.#retryLater({ delivery, partitions: retried, backoffMs });
      this.#settle(delivery, written);
    }
  }
}

/** Builds a request with one marker per batch. The response has the same order. */
function requestOf(batches: readonly MarkerBatch[]): WriteTxnMarkersRequestDraft {
  return {
    markers: batches.map(({ delivery: { order }, partitions }) => ({
      producerId: order.producerId,
      producerEpoch: order.producerEpoch,
      transactionResult: order.isCommit,
      topics: topicsOf(partitions),
      coordinatorEpoch: order.coordinatorEpoch,
      transactionVersion: order.transactionVersion,
    })),
  };
}

export function topicsOf(partitions: readonly TopicPartition[]): { name: string; partitionIndexes: number[] }[] {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    const known = byTopic.get(topic);
    if (known === undefined) byTopic.set(topic, [partition]);
    else known.push(partition);
  }
  return Array.from(byTopic, ([name, partitionIndexes]) => ({ name, partitionIndexes }));
}

function errorsOf(marker: WriteTxnMarkersResponse['markers'][number] | undefined): ReadonlyMap<string, number> {
  const errors = new Map<string, number>();
  for (const { name, partitions } of marker?.topics ?? []) {
    for (const { partitionIndex, errorCode } of partitions) errors.set(`${partitionIndex}-${name}`, errorCode);
  }
  return errors;
}

/** Removes the markers of one request from the queue. Small transactions go first, so they do not wait behind large ones. */
function takeRequest(destination: Destination): MarkerBatch[] {
  const queued = destination.waiting.toSorted((one, other) => one.partitions.length - other.partitions.length);
  const taken: MarkerBatch[] = [];
  destination.waiting = [];
  let room = maxMarkersPerRequest;
  for (const batch of queued) {
    const { partitions } = batch;
    if (room === 0) destination.waiting.push(batch);
    else if (partitions.length <= room) taken.push(batch);
    else {
      taken.push({ ...batch, partitions: partitions.slice(0, room) });
      destination.waiting.push({ ...batch, partitions: partitions.slice(room) });
    }
    room = Math.max(0, room - partitions.length);
  }
  return taken;
}
