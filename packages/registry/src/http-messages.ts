/** The HTTP side of the registry's REST API: content types, and the encoding of responses and errors. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ApiError } from '@jackdaw/http';
import { PlainText } from './call.ts';
import type { RegistryResponse } from './host.ts';

const registryJson = 'application/vnd.schemaregistry.v1+json';
/**
 * The accepted request content types. Others are rejected, because a cross-site page could send them without a CORS preflight.
 */
const jsonTypes = /^(application\/(vnd\.schemaregistry(\.v1)?\+json|json|octet-stream))?\s*(;|$)/i;

export function expectJson({ headers }: IncomingMessage): void {
  const type = headers['content-type'] ?? '';
  if (jsonTypes.test(type)) return;
  throw new ApiError(
    415,
    'BAD_REQUEST',
    `Unsupported content type ${type.slice(0, 100)}; use ${registryJson} or application/json`,
  );
}

/** Chooses plain JSON only if the client does not accept the registry's media type. */
function responseContentType({ headers }: IncomingMessage): string {
  const accepted = headers.accept ?? '';
  return accepted.includes('application/json') && !accepted.includes('schemaregistry') ? 'application/json' : registryJson;
}

export function writeResponse(request: IncomingMessage, response: ServerResponse, { status, text }: RegistryResponse): void {
  // Close the connection instead of waiting for the rest of the body.
  if (!request.complete) response.shouldKeepAlive = false;
  const bytes = Buffer.from(text);
  response.writeHead(status, { 'content-type': responseContentType(request), 'content-length': bytes.length });
  response.end(request.method === 'HEAD' ? undefined : bytes);
}

/** Returns a lower bound for the value's length as JSON, without serializing it. */
export function lengthOf(value: unknown): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return 1;
  return (Array.isArray(value) ? value : Object.values(value)).reduce((sum: number, item) => sum + lengthOf(item), 2);
}

export function successResponse(body: unknown): RegistryResponse {
  return { status: 200, text: body instanceof PlainText ? body.text : JSON.stringify(body) };
}

export function errorResponse(status: number, code: number, message: string): RegistryResponse {
  return { status, text: JSON.stringify({ error_code: code, message }) };
}
