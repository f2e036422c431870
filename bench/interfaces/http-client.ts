/** An HTTP client that does as little as possible, so that the rows of the HTTP interfaces measure the broker. */
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { BenchError } from '../run/bench-error.ts';
import { workTimeoutMs } from './shell.ts';

export interface HttpRequest {
  /** Defaults to POST if there is a body, and to GET otherwise. */
  readonly method?: string;
  /** The content type of the body, or the accepted type if there is no body. */
  readonly type?: string;
  /** An array is sent as a stream of chunks. */
  readonly body?: Buffer | string | readonly Buffer[];
}

export class HttpClient implements Disposable {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #baseUrl: string;

  constructor(baseUrl: string) {
    this.#baseUrl = baseUrl;
  }

  /** Resolves once the response's headers have arrived. Throws unless its status is 2xx. */
  async open(path: string, { method, type = 'application/json', body }: HttpRequest = {}): Promise<IncomingMessage> {
    const sent = request(new URL(path, this.#baseUrl), {
      agent: this.#agent,
      method: method ?? (body === undefined ? 'GET' : 'POST'),
      headers: { [body === undefined ? 'accept' : 'content-type']: type },
      timeout: workTimeoutMs,
    });
    sent.on('timeout', () => sent.destroy(new BenchError(`${path}: no data for ${workTimeoutMs} ms`)));
    if (Array.isArray(body)) Readable.from(body).pipe(sent);
    else sent.end(body);
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    sent.on('error', (error) => response.destroy(error));
    const { statusCode = 0 } = response;
    if (statusCode >= 300) throw new BenchError(`${path}: status ${statusCode}: ${await text(response)}`);
    return response;
  }

  async read(path: string, options?: HttpRequest): Promise<Buffer> {
    const response = await this.open(path, options);
    // `buffer` from node:stream/consumers builds a Blob, which costs more than a small request does.
    const chunks: Buffer[] = [];
    response.on('data', (chunk: Buffer) => chunks.push(chunk));
    await once(response, 'end');
    return Buffer.concat(chunks);
  }

  async readJson<T>(path: string, options?: HttpRequest): Promise<T> {
    return JSON.parse((await this.read(path, options)).toString()) as T;
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}

/** Calls `send` with each number below `count`, and keeps up to `concurrency` calls in flight. */
export async function sendConcurrently(
  count: number,
  concurrency: number,
  send: (index: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  const sendInTurn = async (): Promise<void> => {
    while (next < count) await send(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, sendInTurn));
}
