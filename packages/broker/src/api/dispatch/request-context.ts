/**
 * The per-request context, the possible outcomes of a handler, and the types of access rules.
 */
import type { RequestHeader } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import type { Connection } from '../../core/net/connection.ts';
import type { AccessGuard, AclAction } from '../../core/security/access-guard.ts';
import type { ClientQuota } from '../../core/security/client-quotas.ts';
import type { RequestError } from '../../core/quorum/feature-level.ts';

export interface RequestContext {
  readonly connection: Connection;
  readonly header: RequestHeader;
  /** The client id from the header, or '' if there is none. */
  readonly clientId: string;
  /** The client's address with a leading '/', as Kafka's tools display it. */
  readonly clientHost: string;
  readonly version: number;
  /** The monotonic time at which the request was read. */
  readonly receivedMs: number;
  /** Authorizes this client's operations. */
  readonly access: AccessGuard;
  /** The client's quota, or null if none applies. */
  readonly quota: ClientQuota | null;
}

/** Returned instead of a response, to send nothing (acks=0) or to close the connection. */
export const noResponse = Symbol('no response');
export const closeConnection = Symbol('close the connection');

export type HandlerResponse<RD> = RD | typeof noResponse | typeof closeConnection;
export type Outcome<RD> = HandlerResponse<RD> | Promise<HandlerResponse<RD>>;

/** A request that is being authorized. */
export interface AccessCheck<B, RD> {
  readonly broker: BrokerServices;
  readonly body: B;
  readonly context: RequestContext;
  /** Calls the handler with the authorized part of the request. */
  readonly proceed: (allowed: B) => Outcome<RD>;
  /** Builds the error response for the unauthorized part of the request. */
  readonly reject: (denied: B, error: RequestError) => RD | typeof closeConnection;
}

/** An API's authorization rule. See access-rules.ts for the builders. */
export interface AccessRule<B, RD> {
  /** Every permission that the rule may check. The documentation and the tests iterate over this list. */
  readonly needs: readonly AclAction[];
  readonly enforce: (attempt: AccessCheck<B, RD>) => Outcome<RD>;
}
