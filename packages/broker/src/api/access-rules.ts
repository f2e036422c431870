/**
 * Declarative authorization rules for APIs. Each handler declares a rule, and the dispatcher enforces it before calling the
 * handler, so that nothing is looked up for an unauthorized client.
 *
 * A rule either rejects the whole request or removes its unauthorized elements. In the second case the handler processes the
 * rest, and the authorization errors are merged into its response. Handlers whose response depends on what the client may see
 * do their own checks.
 */
import { clusterResourceName, refusalFor } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import type { Need } from '../security/access-guard.ts';
import { closeConnection, noResponse, type AccessRule, type Answer, type Outcome } from './request-context.ts';
import type { Refusal } from '../quorum/feature-level.ts';

/** The rule builders that are passed to a handler's declaration, typed for its request and response. */
export interface AccessRules<B, RD> {
  readonly everybody: (because: string) => AccessRule<B, RD>;
  readonly askedByHandler: (...needs: readonly Need[]) => AccessRule<B, RD>;
  readonly requires: (need: Need, nameOf?: (body: B) => string) => AccessRule<B, RD>;
  readonly requiresOfEach: <I extends keyof B, R extends keyof RD>(
    items: I,
    results: R,
    rule: ElementRule<ElementOf<B[I]>>,
  ) => AccessRule<B, RD>;
  readonly inTurn: (first: AccessRule<B, RD>, then: AccessRule<B, RD>) => AccessRule<B, RD>;
}

export const accessRules = { everybody, askedByHandler, requires, requiresOfEach, inTurn };

/** Allows any connected client. The argument only documents the reason. */
export function everybody<B, RD>(_because: string): AccessRule<B, RD> {
  return { needs: [], enforce: ({ body, proceed }) => proceed(body) };
}

/** Declares permissions that the handler checks itself, because its response depends on what the client may see. */
export function askedByHandler<B, RD>(...needs: readonly Need[]): AccessRule<B, RD> {
  return { needs, enforce: ({ body, proceed }) => proceed(body) };
}

/** Requires one permission for the whole request, on the resource that `nameOf` returns (by default, the cluster). */
export function requires<B, RD>(need: Need, nameOf: (body: B) => string = () => clusterResourceName): AccessRule<B, RD> {
  return {
    needs: [need],
    enforce: ({ body, context, proceed, refuse }) =>
      context.access.allows(need, nameOf(body)) ? proceed(body) : refuse(body, refusalFor(need.resourceType)),
  };
}

/** The permission and resource name that one element of a request requires. */
export interface Demand {
  readonly need: Need;
  readonly name: string;
}

export interface ElementRule<E> {
  readonly needs: readonly Need[];
  /** Returns null if there is no resource to authorize, such as for an unknown topic id. The handler reports that error. */
  readonly demandOf: (element: E, broker: BrokerServices) => Demand | null;
  /** A cluster-level permission that makes the per-element checks unnecessary. */
  readonly unless?: Need;
}

export function naming<E>(need: Need, nameOf: (element: E, broker: BrokerServices) => string | null): ElementRule<E> {
  return {
    needs: [need],
    demandOf: (element, broker) => {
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
    enforce: ({ broker, body, context, proceed, refuse }) => {
      if (rule.unless !== undefined && context.access.wouldAllow(rule.unless, clusterResourceName)) return proceed(body);
      const refusalOf = (element: E): Refusal | null => {
        const demand = rule.demandOf(element, broker);
        if (demand === null || context.access.allows(demand.need, demand.name)) return null;
        return refusalFor(demand.need.resourceType);
      };
      const { allowed, denied } = divided(body[items] as readonly E[], refusalOf);
      if (denied.size === 0) return proceed(body);
      const refusals = Array.from(denied, ([refusal, elements]) => refuse({ ...body, [items]: elements }, refusal));
      const join = joinLists<RD, R>(results);
      if (allowed.length === 0) return refusals.reduce<Answer<RD>>(join, refusals.shift() as Answer<RD>);
      return afterwards(proceed({ ...body, [items]: allowed }), (answer) => refusals.reduce<Answer<RD>>(join, answer));
    },
  };
}

/** Applies the first rule, then applies the second to the part of the request that was allowed. */
export function inTurn<B, RD>(first: AccessRule<B, RD>, then: AccessRule<B, RD>): AccessRule<B, RD> {
  return {
    needs: [...first.needs, ...then.needs],
    enforce: (attempt) => first.enforce({ ...attempt, proceed: (body) => then.enforce({ ...attempt, body }) }),
  };
}

/** Splits the elements into allowed and denied. In the usual case that nothing is denied, the list is not copied. */
function divided<E>(
  elements: readonly E[],
  refusalOf: (element: E) => Refusal | null,
): { allowed: readonly E[]; denied: ReadonlyMap<Refusal, E[]> } {
  const denied = new Map<Refusal, E[]>();
  let allowed: E[] | null = null;
  for (const [i, element] of elements.entries()) {
    const refusal = refusalOf(element);
    if (refusal === null) {
      allowed?.push(element);
      continue;
    }
    allowed ??= elements.slice(0, i);
    const others = denied.get(refusal);
    if (others === undefined) denied.set(refusal, [element]);
    else others.push(element);
  }
  return { allowed: allowed ?? elements, denied };
}

function joinLists<RD, R extends keyof RD>(results: R): (answer: Answer<RD>, refusal: Answer<RD>) => Answer<RD> {
  return (answer, refusal) => {
    if (isNone(answer) || isNone(refusal)) return answer === closeConnection ? answer : refusal;
    return { ...answer, [results]: [...(answer[results] as unknown[]), ...(refusal[results] as unknown[])] };
  };
}

function isNone<RD>(answer: Answer<RD>): answer is typeof noResponse | typeof closeConnection {
  return answer === noResponse || answer === closeConnection;
}

/** Transforms a response that may be synchronous or a promise. */
export function afterwards<RD>(outcome: Outcome<RD>, finish: (answer: Answer<RD>) => Answer<RD>): Outcome<RD> {
  return outcome instanceof Promise ? outcome.then(finish) : finish(outcome);
}
