/**
 * Authorization rules for the transactional APIs that need more than a single check.
 */
import {
  clusterResourceName,
  ErrorCode,
  isTransactionalBatch,
  authorizationErrorFor,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponseDraft,
  type InitProducerIdRequest,
  type InitProducerIdResponseDraft,
  type ProduceRequest,
  type ProduceResponseDraft,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponseDraft,
} from '@jackdaw/protocol';
import { to } from '../../core/security/access-guard.ts';
import { requires } from '../dispatch/access-rules.ts';
import type { AccessRule, AccessCheck, Outcome } from '../dispatch/request-context.ts';

const writeTransactions = to('WRITE', 'TRANSACTIONAL_ID');
const writeTopics = to('WRITE', 'TOPIC');
const actAsBroker = to('CLUSTER_ACTION', 'CLUSTER');

/** A transactional batch requires a transactional id on which the client has WRITE. */
export const producesInTransaction: AccessRule<ProduceRequest, ProduceResponseDraft> = {
  needs: [writeTransactions],
  enforce: ({ body, context, proceed, reject }) => {
    const hasTransactional = body.topicData.some(({ partitionData }) =>
      partitionData.some(({ records }) => records !== null && isTransactionalBatch(records, 0)),
    );
    const { transactionalId } = body;
    if (!hasTransactional || (transactionalId !== null && context.access.allows(writeTransactions, transactionalId))) {
      return proceed(body);
    }
    return reject(body, authorizationErrorFor(writeTransactions.resourceType));
  },
};

const writeIdempotently = to('IDEMPOTENT_WRITE', 'CLUSTER');

/** Without a transactional id, InitProducerId requires IDEMPOTENT_WRITE on the cluster or WRITE on any topic (KIP-679). */
export const initialisesProducer: AccessRule<InitProducerIdRequest, InitProducerIdResponseDraft> = {
  needs: [writeTransactions, writeIdempotently, writeTopics],
  enforce: ({ body, context: { access }, proceed, reject }) => {
    const { transactionalId } = body;
    if (transactionalId !== null) {
      const isAllowed = access.allows(writeTransactions, transactionalId);
      return isAllowed ? proceed(body) : reject(body, authorizationErrorFor(writeTransactions.resourceType));
    }
    const isAllowed = access.wouldAllow(writeIdempotently, clusterResourceName) || access.allowsSomewhere(writeTopics);
    return isAllowed ? proceed(body) : reject(body, authorizationErrorFor(writeIdempotently.resourceType));
  },
};

type PartitionsAttempt = AccessCheck<AddPartitionsToTxnRequest, AddPartitionsToTxnResponseDraft>;
type PartitionsOutcome = Outcome<AddPartitionsToTxnResponseDraft>;

const changeCluster = to('ALTER', 'CLUSTER');

/** Allows brokers (CLUSTER_ACTION), and administrators who abort a hanging transaction (ALTER). */
export const writesMarkers: AccessRule<WriteTxnMarkersRequest, WriteTxnMarkersResponseDraft> = {
  needs: [changeCluster, actAsBroker],
  enforce: (attempt) =>
    attempt.context.access.wouldAllow(changeCluster, clusterResourceName)
      ? attempt.proceed(attempt.body)
      : requires<WriteTxnMarkersRequest, WriteTxnMarkersResponseDraft>(actAsBroker).enforce(attempt),
};

/** This and later versions are sent only by brokers, on behalf of producers. */
const firstVersionOfBrokers = 4;

/** If any topic is unauthorized, no partition is added (Kafka's `KafkaApis.handleAddPartitionsToTxnRequest`). */
export const addsPartitionsToTransaction: AccessRule<AddPartitionsToTxnRequest, AddPartitionsToTxnResponseDraft> = {
  needs: [writeTransactions, writeTopics, actAsBroker],
  enforce: (attempt) => {
    const { body, context } = attempt;
    if (context.version >= firstVersionOfBrokers) return asBroker.enforce(attempt);
    if (!context.access.allows(writeTransactions, body.v3AndBelowTransactionalId)) {
      return attempt.reject(body, authorizationErrorFor(writeTransactions.resourceType));
    }
    return allOrNone(attempt);
  },
};

const asBroker = requires<AddPartitionsToTxnRequest, AddPartitionsToTxnResponseDraft>(actAsBroker);

function allOrNone({ body, context, proceed }: PartitionsAttempt): PartitionsOutcome {
  const denied = new Set(
    body.v3AndBelowTopics.map(({ name }) => name).filter((name) => !context.access.allows(writeTopics, name)),
  );
  if (denied.size === 0) return proceed(body);
  const resultsByTopicV3AndBelow = body.v3AndBelowTopics.map(({ name, partitions }) => {
    const partitionErrorCode = denied.has(name) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.OPERATION_NOT_ATTEMPTED;
    return { name, resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode })) };
  });
  return { throttleTimeMs: 0, resultsByTopicV3AndBelow };
}
