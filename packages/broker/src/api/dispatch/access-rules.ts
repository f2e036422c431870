/**
 * Declarative authorization rules for APIs. Each handler declares a rule, and the dispatcher enforces it before calling the
 * handler, so that nothing is looked up for an unauthorized client.
 *
 * A rule either rejects the whole request or removes its unauthorized elements. In the second case the handler processes the
 * rest, and the authorization errors are merged into its response. Handlers whose response depends on what the client may see
 * do their own checks.
 */
import { clusterResourceName, authorizationErrorFor } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import type { AclAction } from '../../core/security/access-guard.ts';
import { closeConnection, noResponse, type AccessRule, type HandlerResponse, type Outcome } from './request-context.ts';
import type { RequestError } from '../../core/quorum/feature-level.ts';

/** The rule builders that are passed to a handler's declaration, typed for its request and response. */
export interface AccessRules<B, RD> {
  readonly allowAll: (reason: string) => AccessRule<B, RD>;
  readonly checkedByHandler: (...needs: readonly AclAction[]) => AccessRule<B, RD>;
  readonly requires: (need: AclAction, nameOf?: (body: B) => string) => AccessRule<B, RD>;
  readonly requiresOfEach: <I extends keyof B, R extends keyof RD>(
    items: I,
    results: R,
    rule: ElementRule<ElementOf<B[I]>>,
  ) => AccessRule<B, RD>;
  readonly allOf: (first: AccessRule<B, RD>, then: AccessRule<B, RD>) => AccessRule<B, RD>;
}

export const accessRules = { allowAll, checkedByHandler, requires, requiresOfEach, allOf };

/** Allows any connected client. The argument only documents the reason. */
export function allowAll<B, RD>(_reason: string): AccessRule<B, RD> {
  return { needs: [], enforce: ({ body, proceed }) => proceed(body) };
}

/** Declares permissions that the handler checks itself, because its response depends on what the client may see. */
export function checkedByHandler<B, RD>(...needs: readonly AclAction[]): AccessRule<B, RD> {
  return { needs, enforce: ({ body, proceed }) => proceed(body) };
}

/** Requires one permission for the whole request, on the resource that `nameOf` returns (by default, the cluster). */
export function requires<B, RD>(need: AclAction, nameOf: (body: B) => string = () => clusterResourceName): AccessRule<B, RD> {
  return {
    needs: [need],
    enforce: ({ body, context, proceed, reject }) =>
      context.access.allows(need, nameOf(body)) ? proceed(body) : reject(body, authorizationErrorFor(need.resourceType)),
  };
}

/** The permission and resource name that one element of a request requires. */
export interface RequiredAccess {
  readonly need: AclAction;
  readonly name: string;
}

export interface ElementRule<E> {
  readonly needs: readonly AclAction[];
  /** Returns null if there is no resource to authorize, such as for an unknown topic id. The handler reports that error. */
  readonly requiredAccessOf: (element: E, broker: BrokerServices) => RequiredAccess | null;
  /** A cluster-level permission that makes the per-element checks unnecessary. */
  readonly unless?: AclAction;
}

export function naming<E>(need: AclAction, nameOf: (element: E, broker: BrokerServices) => string | null): ElementRule<E> {
  return {
    needs: [need],
    requiredAccessOf: (element, broker) => {
      const name = nameOf(element, broker);
      return name === null ? null : { need, name };
    },
  };
}

type ElementOf<L> = L extends readonly (infer E)[] ? E : never;

/** Authorizes each element of the request's `items` list separately, and adds the errors to the response's `results` list. */
export function requiresOfEach<B, RD, I extends keyof B, R extends keyof RD>(
  items: I,
  results: R,
  rule: ElementRule<ElementOf<B[I]>>,
): AccessRule<B, RD> {
  type E = ElementOf<B[I]>;
  return {
    needs: rule.unless === undefined ? rule.needs : [...rule.needs, rule.unless],
    enforce: ({ broker, body, context, proceed, reject }) => {
      if (rule.unless !== undefined && context.access.wouldAllow(rule.unless, clusterResourceName)) return proceed(body);
      const errorOf = (element: E): RequestError | null => {
        const required = rule.requiredAccessOf(element, broker);
        if (required === null || context.access.allows(required.need, required.name)) return null;
        return authorizationErrorFor(required.need.resourceType);
      };
      const { allowed, denied } = splitByAuthorization(body[items] as readonly E[], errorOf);
      if (denied.size === 0) return proceed(body);
      const rejections = Array.from(denied, ([error, elements]) => reject({ ...body, [items]: elements }, error));
      const join = joinLists<RD, R>(results);
      if (allowed.length === 0) return rejections.reduce<HandlerResponse<RD>>(join, rejections.shift() as HandlerResponse<RD>);
      return mapOutcome(proceed({ ...body, [items]: allowed }), (response) =>
        rejections.reduce<HandlerResponse<RD>>(join, response),
      );
    },
  };
}

/** Applies the first rule, then applies the second to the part of the request that was allowed. */
export function allOf<B, RD>(first: AccessRule<B, RD>, then: AccessRule<B, RD>): AccessRule<B, RD> {
  return {
    needs: [...first.needs, ...then.needs],
    enforce: (attempt) => first.enforce({ ...attempt, proceed: (body) => then.enforce({ ...attempt, body }) }),
  };
}

/** Splits the elements into allowed and denied. In the usual case that nothing is denied, the list is not copied. */
function splitByAuthorization<E>(
  elements: readonly E[],
  errorOf: (element: E) => RequestError | null,
): { allowed: readonly E[]; denied: ReadonlyMap<RequestError, E[]> } {
  const denied = new Map<RequestError, E[]>();
  let allowed: E[] | null = null;
  for (const [i, element] of elements.entries()) {
    const error = errorOf(element);
    if (error === null) {
      allowed?.push(element);
      continue;
    }
    allowed ??= elements.slice(0, i);
    const others = denied.get(error);
    if (others === undefined) denied.set(error, [element]);
    else others.push(element);
  }
  return { allowed: allowed ?? elements, denied };
}

function joinLists<RD, R extends keyof RD>(
  results: R,
): (response: HandlerResponse<RD>, error: HandlerResponse<RD>) => HandlerResponse<RD> {
  return (response, error) => {
    if (isNone(response) || isNone(error)) return response === closeConnection ? response : error;
    return { ...response, [results]: [...(response[results] as unknown[]), ...(error[results] as unknown[])] };
  };
}

function isNone<RD>(response: HandlerResponse<RD>): response is typeof noResponse | typeof closeConnection {
  return response === noResponse || response === closeConnection;
}

/** Transforms a response that may be synchronous or a promise. */
export function mapOutcome<RD>(
  outcome: Outcome<RD>,
  finish: (response: HandlerResponse<RD>) => HandlerResponse<RD>,
): Outcome<RD> {
  return outcome instanceof Promise ? outcome.then(finish) : finish(outcome);
}
