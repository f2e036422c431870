/** Checks the feature level that transactions need. */
import { jackdawLevels } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { checkFeatureLevel, type RequestError } from '../quorum/feature-level.ts';
import type { TransactionalBroker } from './transactional-broker.ts';

/**
 * Rejects transactions while the cluster may contain a 0.1.0 broker, which cannot write transaction markers.
 *
 * Every client retries the returned error until its own timeout, so a producer that starts during an upgrade continues once the
 * feature level is raised. Few clients display the message, so it is also logged.
 */
export function checkTransactionsEnabled({
  image,
  transactions,
}: Pick<TransactionalBroker, 'image' | 'transactions'>): RequestError | null {
  const error = checkFeatureLevel(jackdawLevels.elasticAndSecure, image(), 'a transactional producer');
  if (error === null) return null;
  transactions.reportRejection(error.errorMessage);
  return { ...error, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
}
