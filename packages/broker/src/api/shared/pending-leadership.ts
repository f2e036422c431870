/**
 * Briefly delays Produce requests for partitions that this broker is about to lead.
 *
 * A client that has just created a topic can learn its leaders from any broker, and may produce to a leader that has not seen
 * the topic yet or is still opening the log. If one partition fails, clients resend the whole request, which duplicates the
 * other partitions' records unless the producer is idempotent. Such a request therefore waits briefly before authorization, and
 * later requests on the connection queue behind it.
 */
import { sometimes } from '@jackdaw/base';
import { isError, type ProduceRequest } from '@jackdaw/protocol';
import { findTopic } from '../../core/replica/topic-lookup.ts';
import { waitUntil } from '../../runtime/time/wait-until.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { HandlerResponse, Outcome, RequestContext } from '../dispatch/request-context.ts';

/** How long to wait for an unknown topic or partition. Metadata reaches every broker within milliseconds. */
const unknownTopicWaitMs = 200;
/** How long to wait for a log to open. When many topics are created, their logs are opened sequentially. */
const logOpenWaitMs = 2_000;
const pollIntervalMs = 5;

type Broker = Pick<BrokerServices, 'image' | 'replicas' | 'nodeId' | 'clock' | 'timers'>;

interface Attempt<RD> {
  readonly request: Pick<ProduceRequest, 'topicData' | 'timeoutMs'>;
  readonly connection: RequestContext['connection'];
  readonly proceed: () => Outcome<RD>;
}

/** The promise that each connection's most recent delayed request is waiting for. */
const waiting = new WeakMap<RequestContext['connection'], Promise<void>>();

/** Proceeds immediately, unless this request or an earlier one on the connection has to wait. */
export function whenLeaderReady<RD>(broker: Broker, attempt: Attempt<RD>): Outcome<RD> {
  const isReady = !waiting.has(attempt.connection);
  return isReady && longestWaitMs(broker, attempt.request) === 0 ? attempt.proceed() : proceedInOrder(broker, attempt);
}

async function proceedInOrder<RD>(broker: Broker, { request, connection, proceed }: Attempt<RD>): Promise<HandlerResponse<RD>> {
  const before = waiting.get(connection) ?? Promise.resolve();
  const isReady = before.then(() => waitForLeadership(broker, request));
  waiting.set(connection, isReady);
  // The connection's next request chains onto `isReady` after this `await` does, so the requests proceed in order.
  await isReady;
  if (waiting.get(connection) === isReady) waiting.delete(connection);
  return proceed();
}

async function waitForLeadership(broker: Broker, request: Attempt<unknown>['request']): Promise<void> {
  const sinceMs = broker.clock.monotonicMs();
  const isOver = (): boolean =>
    broker.clock.monotonicMs() - sinceMs >= Math.min(longestWaitMs(broker, request), request.timeoutMs);
  const isReady = await waitUntil(broker.timers, () => longestWaitMs(broker, request) === 0, {
    intervalMs: pollIntervalMs,
    isOver,
  });
  if (isReady) sometimes('broker: produce came before its partition was led');
}

/** Returns the maximum wait for the request, or 0 if every partition is either ready here or led by another broker. */
function longestWaitMs(broker: Broker, { topicData }: Attempt<unknown>['request']): number {
  let longest = 0;
  for (const { name, topicId, partitionData } of topicData) {
    const topic = findTopic(broker.image(), { name, id: topicId });
    if (isError(topic)) {
      longest = Math.max(longest, unknownTopicWaitMs);
      continue;
    }
    for (const { index } of partitionData) {
      const registration = topic.partitions.get(index);
      if (registration === undefined) longest = Math.max(longest, unknownTopicWaitMs);
      else if (registration.leader === broker.nodeId && isOpening(broker, topic.id, index)) longest = logOpenWaitMs;
    }
  }
  return longest;
}

function isOpening({ replicas }: Broker, topicId: string, partition: number): boolean {
  const replica = replicas.getById(topicId, partition);
  return replica === undefined || (!replica.isOpen && replica.storageFailure === null);
}
