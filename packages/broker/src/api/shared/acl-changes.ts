/**
 * Checks shared by CreateAcls and DeleteAcls. Both respond once this broker has applied the change. Without an authorizer,
 * Kafka clients get SECURITY_DISABLED, but Jackdaw's tools may create ACLs in advance.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { RequestError } from '../dispatch/handler.ts';

/** Bounds the wait for this broker's metadata, because another client may undo the change before it is seen here. */
export const imageWaitMs = 5_000;

interface AclRequest {
  /** Allows the change without an authorizer. The caller knows that the ACLs have no effect yet. */
  readonly withoutAuthorizer: boolean;
}

/** Returns the reason why ACLs cannot be changed, or null if they can. */
export function checkAclChange(broker: BrokerServices, { withoutAuthorizer }: AclRequest): RequestError | null {
  if (broker.access.isEnabled || withoutAuthorizer) return null;
  return { errorCode: ErrorCode.SECURITY_DISABLED, errorMessage: 'No Authorizer is configured.' };
}
