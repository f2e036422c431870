/**
 * Forwards a user's admin request to the controller, one part at a time.
 *
 * Each part is committed before the next is sent, so a large request neither blocks the controller's event loop nor builds a
 * backlog in the metadata log. The parts carry the user's name, so that the controller can serve users round-robin.
 */
import { alterationInParts, type RequestSplitter } from '@jackdaw/metadata';
import type { AlterConfigsRequest, AlterConfigsResponseDraft } from '@jackdaw/protocol';
import type { ControllerApi } from '../../core/quorum/controller-client.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { RequestContext } from '../dispatch/handler.ts';
import { controllerTimeoutMs } from './image-waits.ts';
import { syncMetadata } from './metadata-sync.ts';

export interface Forwarding<Draft, Request extends Draft, Response> {
  readonly api: ControllerApi<Draft, Response>;
  readonly splitter: Pick<RequestSplitter<Request, unknown>, 'divide'>;
  readonly request: Request;
  /** The deadline for the first part, on the monotonic clock. */
  readonly deadlineMs: number;
}

/** Resolves to the responses to the parts. If it rejects, the earlier parts stay applied. */
export async function forwardInParts<Draft, Request extends Draft, Response>(
  broker: BrokerServices,
  { connection }: RequestContext,
  { api, splitter, request, deadlineMs }: Forwarding<Draft, Request, Response>,
): Promise<Response[]> {
  const responses: Response[] = [];
  // A short timeout must not leave a request half applied, so later parts get at least the usual time.
  const lastDeadlineMs = Math.max(deadlineMs, broker.clock.monotonicMs() + controllerTimeoutMs(broker));
  for (const part of splitter.divide(broker.image(), request, () => broker.config.view)) {
    const leftMs = Math.max(1, (responses.length === 0 ? deadlineMs : lastDeadlineMs) - broker.clock.monotonicMs());
    try {
      responses.push(await broker.controller.call({ ...api, principal: connection.owner }, part, leftMs));
    } catch (error) {
      if (responses.length === 0 || !(error instanceof ControllerError)) throw error;
      const text = `part ${responses.length + 1} of the request failed after the earlier parts were handled: ${error.message}`;
      throw new ControllerError(error.errorCode, text, { cause: error });
    }
  }
  return responses;
}

/** Forwards AlterConfigs or IncrementalAlterConfigs, and waits until this broker has the changes. Results keep their order. */
export async function forwardAlterations<Draft, Request extends Draft & AlterConfigsRequest>(
  broker: BrokerServices,
  context: RequestContext,
  api: ControllerApi<Draft, AlterConfigsResponseDraft>,
  request: Request,
): Promise<AlterConfigsResponseDraft['responses']> {
  // The splitter keeps the fields that only IncrementalAlterConfigs has.
  const splitter = alterationInParts as unknown as RequestSplitter<Request, AlterConfigsResponseDraft>;
  const deadlineMs = broker.clock.monotonicMs() + controllerTimeoutMs(broker);
  const parts = await forwardInParts(broker, context, { api, splitter, request, deadlineMs });
  if (!request.validateOnly) await syncMetadata(broker);
  return splitter.join(parts, request).responses;
}
