/**
 * Produce requests for partitions that this broker is about to lead.
 *
 * Whoever has created a topic learns its leaders from any broker, and may write to one that has not heard of the topic yet, or is
 * still opening a log. Refused for one partition, clients send the whole request again, and the records of the others are there
 * twice unless the producer is idempotent. So such a request waits a moment, before its access is checked, and what follows it on
 * its connection waits behind it.
 */
import { sometimes } from '@jackdaw/base';
import type { ProduceRequest } from '@jackdaw/protocol';
import { findTopic } from '../replica/topic-lookup.ts';
import { sleep } from '../time/sleep.ts';
import type { BrokerServices } from './broker-services.ts';
import type { Answer, Outcome, RequestContext } from './request-context.ts';

/** Metadata needs some milliseconds to every broker; a topic that is not there after these is not coming. */
const unheardOfMs = 200;
/** Logs of many new topics are opened one after the other. */
const openingMs = 2_000;
const lookMs = 5;

type Broker = Pick<BrokerServices, 'image' | 'replicas' | 'nodeId' | 'clock' | 'timers'>;

interface Attempt<RD> {
  readonly request: Pick<ProduceRequest, 'topicData' | 'timeoutMs'>;
  readonly connection: RequestContext['connection'];
  readonly proceed: () => Outcome<RD>;
}

/** By connection: what the last request that came waits for. */
const waiting = new WeakMap<RequestContext['connection'], Promise<void>>();

/** Proceeds at once, unless the request or one before it on its connection has to wait. */
export function whenLed<RD>(broker: Broker, attempt: Attempt<RD>): Outcome<RD> {
  const isReady = !waiting.has(attempt.connection);
  return isReady && longestWaitMs(broker, attempt.request) === 0 ? attempt.proceed() : proceedInTurn(broker, attempt);
}

async function proceedInTurn<RD>(broker: Broker, { request, connection, proceed }: Attempt<RD>): Promise<Answer<RD>> {
  const before = waiting.get(connection) ?? Promise.resolve();
  const isReady = before.then(() => untilLed(broker, request));
  waiting.set(connection, isReady);
  // Whoever comes next waits for the same promise from later on, and so proceeds after this one.
  await isReady;
  if (waiting.get(connection) === isReady) waiting.delete(connection);
  return proceed();
}

async function untilLed(broker: Broker, request: Attempt<unknown>['request']): Promise<void> {
  const sinceMs = broker.clock.monotonicMs();
  const isLate = (limitMs: number): boolean => broker.clock.monotonicMs() - sinceMs >= Math.min(limitMs, request.timeoutMs);
  for (let limitMs = longestWaitMs(broker, request); limitMs > 0; limitMs = longestWaitMs(broker, request)) {
    if (isLate(limitMs)) return;
    await sleep(broker.timers, lookMs);
  }
  sometimes('broker: produce came before its partition was led');
}

/** 0 when every partition either is led here or will not be. */
function longestWaitMs(broker: Broker, { topicData }: Attempt<unknown>['request']): number {
  let longest = 0;
  for (const { name, topicId, partitionData } of topicData) {
    const topic = findTopic(broker.image(), { name, id: topicId });
    if (typeof topic === 'number') {
      longest = Math.max(longest, unheardOfMs);
      continue;
    }
    for (const { index } of partitionData) {
      const registration = topic.partitions.get(index);
      if (registration === undefined) longest = Math.max(longest, unheardOfMs);
      else if (registration.leader === broker.nodeId && isOpening(broker, topic.id, index)) longest = openingMs;
    }
  }
  return longest;
}

function isOpening({ replicas }: Broker, topicId: string, partition: number): boolean {
  const hosted = replicas.getById(topicId, partition);
  return hosted === undefined || (hosted.log === null && hosted.storageFailure === null);
}
