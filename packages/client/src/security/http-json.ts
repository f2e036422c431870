/**
 * A minimal HTTP client for fetching JWKS and tokens from identity providers. Responses are limited in size and time. Redirects
 * are not followed, so only the configured URL is ever contacted.
 */
import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import type { ConnectionOptions } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { maxTimerMs } from '@jackdaw/base';
import { openRequest, printableReason, reasonIn, routeNoteOf, secretsOf, type HttpProxy } from '@jackdaw/proxy';
import { decodeText } from './text-file.ts';

export interface JsonRequest {
  readonly url: string;
  readonly method?: 'GET' | 'POST';
  readonly headers?: Readonly<Record<string, string>>;
  /** A URL-encoded form. */
  readonly body?: string;
  readonly timeoutMs: number;
  readonly tls?: ConnectionOptions | undefined;
  readonly proxy?: HttpProxy | undefined;
}

/** A failed request or an unusable response. `status` is 0 if there was no response. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly status: number;

  constructor(message: string, status: number, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

const maxResponseBytes = 1024 * 1024;

/** Returns the parsed JSON response, or the file's contents for a `file:` URL. Rejects with {@link HttpError}. */
export async function requestJson(request: JsonRequest): Promise<unknown> {
  const url = new URL(request.url);
  const text = url.protocol === 'file:' ? decodeText(await readFile(fileURLToPath(url))) : await fetchText(url, request);
  try {
    return JSON.parse(text);
  } catch {
    throw new HttpError(`${url.protocol}//${url.host}${url.pathname} did not respond with JSON`, 0);
  }
}

async function fetchText(url: URL, request: JsonRequest): Promise<string> {
  const { status, text } = await requestText(request);
  if (status >= 200 && status < 300) return text;
  throw new HttpError(`${url.origin}${url.pathname} answered ${status}${reasonNoteOf(request, text)}`, status);
}

/** Returns the response, whatever its status. Rejects with {@link HttpError} if there is none. */
export function requestText(request: JsonRequest): Promise<{ readonly status: number; readonly text: string }> {
  const { method = 'GET', headers = {}, body, timeoutMs, tls, proxy } = request;
  const url = new URL(request.url);
  const endpoint = `${url.origin}${url.pathname}`;
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void =>
      reject(new HttpError(`${endpoint}: ${error.message}${routeNoteOf(url, proxy)}`, 0, { cause: error }));
    const sent = openRequest(url, {
      method,
      headers: { accept: 'application/json', ...headers },
      tls,
      proxy,
      // A shared agent could reuse a connection that was verified with other TLS options.
      agent: tls?.checkServerIdentity === undefined ? undefined : false,
      signal: AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), maxTimerMs)),
    });
    sent.on('response', (response) => {
      textOf(response).then((text) => resolve({ status: response.statusCode ?? 0, text }), fail);
    });
    sent.on('error', fail);
    sent.end(body);
  });
}

async function textOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > maxResponseBytes) {
      response.destroy();
      throw new Error(`the response has more than ${maxResponseBytes} bytes`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** Returns the provider's reason for an error response in parentheses, or nothing if it gave none. */
export function reasonNoteOf({ url, headers = {}, body }: JsonRequest, responseText: string): string {
  const reason = printableReason(reasonIn(responseText), secretsOf({ url: new URL(url), headers, form: body }));
  return reason === '' ? '' : ` (${reason})`;
}
