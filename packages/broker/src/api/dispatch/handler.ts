/**
 * Defines the handler of a Kafka API: its schemas, its authorization rule, its cost, its logic and its error response.
 *
 * Handlers are called synchronously in the order of a connection's requests, so everything before the first await happens in
 * that order; Produce appends there. An exception from a handler becomes an error response and a log line, and never ends the
 * process (F9).
 */
import { assert } from '@jackdaw/base';
import type { Api, MessageSchema } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import type { AclAction } from '../../core/security/access-guard.ts';
import { accessRules, type AccessRules } from './access-rules.ts';
import type { RequestPool } from './request-admission.ts';
import type { AccessRule, AccessCheck, closeConnection, Outcome, RequestContext } from './request-context.ts';
import type { RequestError } from '../../core/quorum/feature-level.ts';

export {
  closeConnection,
  noResponse,
  type AccessRule,
  type HandlerResponse,
  type Outcome,
  type RequestContext,
} from './request-context.ts';
export type { RequestError } from '../../core/quorum/feature-level.ts';

export interface ApiHandler {
  readonly apiKey: number;
  readonly request: MessageSchema;
  readonly response: MessageSchema;
  readonly needs: readonly AclAction[];
  readonly poolOf: (body: unknown) => RequestPool;
  readonly impliedElements: (broker: BrokerServices, body: unknown, version: number) => number;
  /** Enforces the access rule, then calls the handler. */
  readonly authorizeAndHandle: (broker: BrokerServices, body: unknown, context: RequestContext) => Outcome<unknown>;
  readonly handle: (broker: BrokerServices, body: unknown, context: RequestContext) => Outcome<unknown>;
  readonly errorResponse: (body: unknown, error: RequestError, context: RequestContext) => unknown;
}

export interface PendingRequest<B, RD> {
  readonly body: B;
  readonly context: RequestContext;
  readonly proceed: () => Outcome<RD>;
}

/** What a request reserves until it completes (request-admission.ts). It is computed before the request is authorized. */
export interface CostRule<B> {
  /** Defaults to `others`. */
  readonly pool?: RequestPool | ((body: B) => RequestPool);
  /** Counts the elements that the request refers to without listing them. */
  readonly impliedElements?: (broker: BrokerServices, body: B, version: number) => number;
}

export interface HandlerDefinition<B, RD> {
  readonly api: Api<string, number, B, unknown, unknown, RD>;
  /** The API's authorization rule. The broker fails to start if it is missing. */
  readonly access: (rules: AccessRules<B, RD>) => AccessRule<B, RD>;
  /** Needed if the response can be much larger than the request. By default a request reserves its own element count. */
  readonly cost?: CostRule<B>;
  /** Can delay authorization and `handle`. By default the request proceeds immediately. */
  readonly begin?: (broker: BrokerServices, attempt: PendingRequest<B, RD>) => Outcome<RD>;
  readonly handle: (broker: BrokerServices, body: B, context: RequestContext) => Outcome<RD>;
  /**
   * Builds a response with the same error for every item in the request, like Kafka's `getErrorResponse`. If the client expects
   * no response, the connection is closed instead.
   */
  readonly errorResponse: (body: B, error: RequestError, context: RequestContext) => RD | typeof closeConnection;
}

/**
 * Type-checks a handler against its schemas and erases the types, so that the dispatcher can hold all handlers in one table.
 * Throws if the handler declares no access rule, so that the broker cannot start with an unprotected API.
 */
export function defineHandler<B, RD>(definition: HandlerDefinition<B, RD>): ApiHandler {
  const { api, handle, errorResponse, begin = (_broker, { proceed }) => proceed() } = definition;
  const { key: apiKey, request, response } = api;
  assert(typeof definition.access === 'function', `the handler of api key ${apiKey} does not declare what access it requires`);
  const access = definition.access(accessRules);
  const { pool = 'others', impliedElements = () => 0 } = definition.cost ?? {};
  return {
    apiKey,
    request,
    response,
    needs: access.needs,
    poolOf: (body) => (typeof pool === 'string' ? pool : pool(body as B)),
    impliedElements: (broker, body, version) => impliedElements(broker, body as B, version),
    authorizeAndHandle: (broker, given, context) => {
      const body = given as B;
      const attempt: AccessCheck<B, RD> = {
        broker,
        body,
        context,
        proceed: (allowed) => handle(broker, allowed, context),
        reject: (denied, error) => errorResponse(denied, error, context),
      };
      return begin(broker, { body, context, proceed: () => access.enforce(attempt) });
    },
    handle: (broker, given, context) => {
      const body = given as B;
      return begin(broker, { body, context, proceed: () => handle(broker, body, context) });
    },
    errorResponse: (body, error, context) => errorResponse(body as B, error, context),
  };
}
