/**
 * Helpers shared by the delegation token APIs: checking the caller and forwarding to the controller.
 *
 * A token represents the principal that requested it, so the caller must be authenticated. It must not have authenticated with
 * a token, or a stolen token could be renewed forever (KIP-48).
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { ControllerApi } from '../../core/quorum/controller-client.ts';
import { anonymous, principalText } from '../../core/security/principal.ts';
import type { RequestContext } from '../dispatch/handler.ts';
import { controllerTimeoutMs } from './image-waits.ts';

/** Returns the error code to reject the request with, or NONE. */
export function checkTokenRequest({ connection: { principal } }: RequestContext): ErrorCode {
  if (principal === anonymous || principal.isTokenAuthenticated) return ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  return ErrorCode.NONE;
}

/** Forwards the request to the controller with the client's principal. */
export function forwardAsClient<RequestDraft, Response>(
  broker: BrokerServices,
  { connection }: RequestContext,
  { api, request }: { api: ControllerApi<RequestDraft, Response>; request: RequestDraft },
): Promise<Response> {
  const principal = principalText(connection.principal);
  return broker.controller.call({ ...api, principal }, request, controllerTimeoutMs(broker));
}

/** The timestamp in error responses. */
export const noTimestamp = -1;

export function partsOf(principal: string): { principalType: string; principalName: string } {
  const colon = principal.indexOf(':');
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) };
}
