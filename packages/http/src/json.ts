/**
 * Reads and writes JSON bodies, with limits on size and complexity.
 */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { limitTable } from '@jackdaw/base';
import { readBody } from './body.ts';
import { ApiError, badRequest } from './problem.ts';
import type { RequestScope } from './request-scope.ts';

/** The maximum number of values in a body. `JSON.parse` cannot be interrupted, and its cost depends mainly on this number. */
const maxJsonValues = limitTable.jsonValues.value;
/** The maximum nesting depth, which is limited because routes compare and serialize parts of a body recursively. */
const maxJsonLevels = limitTable.jsonDepth.value;
const bytesPerValue = 64;

/** Reads and parses the body. Returns undefined if it is empty. */
export async function readJson(scope: RequestScope, maxBytes = Infinity): Promise<unknown> {
  const bytes = await readBody(scope);
  if (bytes.length === 0) return undefined;
  if (bytes.length > maxBytes)
    throw new ApiError(413, 'BAD_REQUEST', `the body has ${bytes.length} bytes; the limit is ${maxBytes}`);
  await scope.nextTurn();
  const { values, levels } = measure(bytes);
  if (levels > maxJsonLevels) {
    throw badRequest(`the body is nested ${levels} levels deep, but the limit is ${maxJsonLevels}; flatten it`);
  }
  if (values > maxJsonValues) {
    throw badRequest(`the body has ${values} JSON values, but the limit is ${maxJsonValues}; send less in each request`);
  }
  await scope.reserveSoon(bytes.length + values * bytesPerValue);
  if (!isUtf8(bytes)) throw badRequest('the body is not valid UTF-8');
  const text = bytes.toString();
  try {
    return JSON.parse(text, /\\ud[89a-f]/i.test(text) ? expectWholeCharacters : undefined) as unknown;
  } catch (error) {
    throw error instanceof SyntaxError ? badRequest('the body is not JSON') : error;
  }
}

/**
 * A `JSON.parse` reviver that rejects strings with half of a surrogate pair, such as "\ud800". Encoding one as UTF-8 would
 * silently replace it with U+FFFD.
 */
function expectWholeCharacters(key: string, value: unknown): unknown {
  if (!/\p{Cs}/u.test(key) && !(typeof value === 'string' && /\p{Cs}/u.test(value))) return value;
  throw badRequest('a string in the body has half of a surrogate pair, which UTF-8 cannot encode');
}

const [quote, backslash, comma, openBrace, openBracket, closeBrace, closeBracket] = Buffer.from('"\\,{[}]');

/**
 * Returns an upper bound on the number of JSON values in the body. It relies on the fact that every value except the outermost
 * follows a comma or an opening bracket.
 */
function measure(bytes: Buffer): { readonly values: number; readonly levels: number } {
  let values = 1;
  let depth = 0;
  let levels = 0;
  let isInString = false;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === quote) isInString = !isInString;
    else if (isInString) at += byte === backslash ? 1 : 0;
    else if (byte === comma) values++;
    else if (byte === closeBrace || byte === closeBracket) depth--;
    else if (byte === openBrace || byte === openBracket) {
      values++;
      levels = Math.max(levels, ++depth);
    }
  }
  return { values, levels };
}

export function writeJson(
  request: IncomingMessage,
  response: ServerResponse,
  { status, body }: { readonly status: number; readonly body: unknown },
): void {
  writeBytes(request, response, { status, bytes: Buffer.from(`${JSON.stringify(body)}\n`) });
}

/** Writes the serialized result of `RequestScope.respond`. */
export function writeJsonText({ request, response }: RequestScope, json: string): void {
  writeBytes(request, response, { status: 200, bytes: Buffer.from(`${json}\n`) });
}

function writeBytes(
  request: IncomingMessage,
  response: ServerResponse,
  { status, bytes }: { readonly status: number; readonly bytes: Buffer },
): void {
  response.writeHead(status, {
    'content-type': 'application/json; charset=utf-8',
    'content-length': bytes.length,
    'cache-control': 'no-store',
  });
  response.end(request.method === 'HEAD' ? undefined : bytes);
}
