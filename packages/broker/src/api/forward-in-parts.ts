/** Names the user for whom a request is forwarded, so that the controller can let users take turns. */
import type { ControllerApi } from '../quorum/controller-client.ts';
import type { RequestContext } from './handler.ts';

export function asUser<RequestDraft, Response>(
  api: ControllerApi<RequestDraft, Response>,
  { connection }: RequestContext,
): ControllerApi<RequestDraft, Response> {
  return { ...api, principal: connection.owner };
}
