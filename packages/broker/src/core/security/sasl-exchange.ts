/**
 * The server side of one SASL authentication. It processes the client's messages and returns challenges until it accepts or
 * rejects the client.
 */
import type { Buffer } from 'node:buffer';
import type { Principal } from './principal.ts';

export type SaslStep =
  /** The client must respond to this challenge. If `failure` is present, it will be the result, whatever the response. */
  | { readonly kind: 'challenge'; readonly authBytes: Uint8Array; readonly failure?: SaslFailure }
  | {
      readonly kind: 'accepted';
      readonly authBytes: Uint8Array;
      readonly principal: Principal;
      /** When the client's credential expires, in wall-clock ms, or null if it never does. */
      readonly expiresMs: number | null;
    }
  | SaslFailure;

export interface SaslFailure {
  readonly kind: 'refused';
  /** The error message for the client. If null, a generic message is sent that does not reveal what was wrong. */
  readonly clientMessage: string | null;
  /** The reason to log. It never contains a secret sent by the client. */
  readonly reason: string;
  /** The user name that the client claimed, if it got that far. */
  readonly user: string | null;
  /** The `sub` claim of the client's access token, if its signature is valid. */
  readonly tokenSubject?: string | undefined;
}

export interface SaslExchange {
  step(message: Buffer): SaslStep | Promise<SaslStep>;
  /** Returns why the identity that the client has presented is no longer valid, or null. It also applies after the exchange. */
  readonly revocation?: () => string | null;
}

export const noAuthBytes = new Uint8Array(0);

/** The maximum user name length. Real names are shorter, and longer ones would only fill memory and logs. */
export const maxNameLength = 1_024;

export function saslFailure(user: string | null, reason: string, clientMessage: string | null = null): SaslFailure {
  return { kind: 'refused', clientMessage, reason, user };
}
