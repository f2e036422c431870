/**
 * Helpers shared by the transactional APIs: the feature level check, and error mapping for old clients.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { jackdawLevels } from '@jackdaw/metadata';
import type { BrokerServices } from './broker-services.ts';
import { checkFeatureLevel } from '../quorum/feature-level.ts';
import type { RequestError } from './handler.ts';

/**
 * Rejects transactions while the cluster may contain a 0.1.0 broker, which cannot write transaction markers.
 *
 * Every client retries the returned error until its own timeout, so a producer that starts during an upgrade continues once the
 * feature level is raised. Few clients display the message, so it is also logged.
 */
export function checkTransactionsEnabled({
  image,
  transactions,
}: Pick<BrokerServices, 'image' | 'transactions'>): RequestError | null {
  const error = checkFeatureLevel(jackdawLevels.elasticAndSecure, image(), 'a transactional producer');
  if (error === null) return null;
  transactions.reportRejection(error.errorMessage);
  return { ...error, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
}

/** Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for clients older than `firstVersion`, which do not know the former. */
export function fencedFor(errorCode: number, { version, firstVersion }: { version: number; firstVersion: number }): number {
  return errorCode === ErrorCode.PRODUCER_FENCED && version < firstVersion ? ErrorCode.INVALID_PRODUCER_EPOCH : errorCode;
}
