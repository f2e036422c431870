/**
 * Thin wrappers around the protocol package that encode request frames and decode response frames.
 */
import {
  apiDefinitions,
  decodeBody,
  encodeRequestFrame,
  Reader,
  readResponseHeader,
  type MessageSchema,
  type RequestHeader,
} from '@jackdaw/protocol';

/** An API's schemas. `Draft` is the request to send, and `Body` is the decoded response. */
export interface Api<Draft, Body> {
  readonly request: MessageSchema<unknown, Draft>;
  readonly response: MessageSchema<Body, unknown>;
}

/** An API whose request and response types do not matter to the caller. */
export type AnyApi = Api<unknown, unknown>;

export function apiKeyOf(api: AnyApi): number {
  return api.request.key as number;
}

/** Returns the API's name, such as "CreateTopics". */
export function apiNameOf(api: AnyApi): string {
  return api.request.name.replace(/Request$/, '');
}

/** Returns the highest stable version that this client implements. */
export function newestVersionOf(api: AnyApi): number {
  return apiDefinitions.get(apiKeyOf(api))?.maxVersion ?? api.request.versions[1];
}

/** Encodes a complete frame, including its length prefix. Throws ProtocolError if the version cannot express the request. */
export function encodeRequest<Draft>(api: Api<Draft, unknown>, header: RequestHeader, draft: Draft): Uint8Array[] {
  return encodeRequestFrame({ schema: api.request, header, body: draft });
}

/** The correlation id at the start of a response frame. */
export function correlationIdOf(frame: Buffer): number {
  return frame.length >= 4 ? frame.readInt32BE(0) : -1;
}

/** Decodes the body of a response frame. Throws ProtocolError if it is malformed. */
export function decodeResponse<Body>(api: Api<unknown, Body>, version: number, frame: Buffer): Body {
  const reader = new Reader(frame);
  readResponseHeader(reader, apiKeyOf(api), version);
  return decodeBody(api.response, version, reader);
}
