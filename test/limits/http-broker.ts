/**
 * A capped broker with an API port and a console, and two users. `mallory` sends the expensive requests, and `alice` must be
 * served meanwhile.
 */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeCodecs } from '@jackdaw/codecs';
import { apis, encodeBatch } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { HttpClient, jsonRecords, plainJson, type Reply } from '../gateway/http-client.ts';
import { CappedBroker, mebibyte, passwordOf } from './capped-broker.ts';

export type User = 'alice' | 'mallory';
type Batch = Parameters<typeof encodeBatch>[0];

/** The limit on event-loop CPU time per stall. It is generous because it includes garbage collection and code loading. */
const maxStallMs = 1_000;
/** Detects a broker that never becomes idle. The largest burst builds 600 responses of 3 MB, most of them twice. */
const maxBusyCpuMs = 300_000;
const maxGrowthBytes = 300 * mebibyte;
/**
 * Any sustained load brings a new broker to this size, as its heap grows and its threads start. Growth is measured from here at
 * least, so that a test has the same limit whether it runs first or after others.
 */
const warmBytes = 200 * mebibyte;

export class HttpBroker {
  readonly capped: CappedBroker;
  readonly apiPort: number;
  readonly adminPort: number;
  readonly #sockets: Socket[] = [];

  private constructor(capped: CappedBroker, apiPort: number, adminPort: number) {
    this.capped = capped;
    this.apiPort = apiPort;
    this.adminPort = adminPort;
  }

  static async start(moreSettings: readonly string[] = []): Promise<HttpBroker> {
    const [apiPort = 0, adminPort = 0] = await freePorts(2);
    const settings = [`schema.registry.port=${apiPort}`, `admin.port=${adminPort}`, 'jackdaw.console=on', ...moreSettings];
    const broker = new HttpBroker(await CappedBroker.start({ settings, users: ['alice', 'mallory'] }), apiPort, adminPort);
    await broker.capped.createTopic('alice');
    await broker.register('alice-value', '"string"');
    await broker.expectServing();
    return broker;
  }

  api(user: User): HttpClient {
    return new HttpClient(this.apiPort, { authorization: authorizationOf(user) });
  }

  async consoleCookie(user: User): Promise<string> {
    const body = JSON.stringify({ user, password: passwordOf(user) });
    const { headers } = await new HttpClient(this.adminPort, { 'x-jackdaw-console': '1' }).request('POST', '/api/v1/session', {
      body,
    });
    return headers['set-cookie']?.[0]?.split(';', 1)[0] ?? assert.fail('no session');
  }

  async console(user: User): Promise<HttpClient> {
    return new HttpClient(this.adminPort, { cookie: await this.consoleCookie(user), 'x-jackdaw-console': '1' });
  }

  async streamPath(topic: string): Promise<string> {
    const { data } = (await this.api('alice').request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
    return `/v3/clusters/${data[0]?.cluster_id}/topics/${topic}/records`;
  }

  tryRegister(subject: string, schema: string, more: object = {}): Promise<Reply> {
    const body = JSON.stringify({ schema, ...more });
    return this.api('mallory').request('POST', `/subjects/${subject}/versions`, { body, type: plainJson });
  }

  /** Registers a schema and returns its id. */
  async register(subject: string, schema: string, schemaType = 'AVRO'): Promise<number> {
    const { status, text, json } = await this.tryRegister(subject, schema, { schemaType });
    assert.equal(status, 200, text.slice(0, 300));
    return (json as { id: number }).id;
  }

  /** Produces one batch to each of the first `partitions` partitions through the Kafka port, and returns the error codes. */
  async produce(name: string, batch: Batch, partitions = 1): Promise<number[]> {
    const records = encodeBatch(batch, nodeCodecs);
    const connection = await this.capped.open();
    const errorCodes: number[] = [];
    for (let index = 0; index < partitions; index++) {
      const body = { acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData: [{ index, records }] }] };
      const { responses } = await connection.request({ ...apis.produce, version: 9, body, timeoutMs: 120_000 });
      errorCodes.push(responses[0]?.partitionResponses[0]?.errorCode ?? -1);
    }
    connection.close();
    return errorCodes;
  }

  /** Opens a connection that sends `parts` and reads nothing until it is resumed. `closeSockets` closes it. */
  send(port: number, ...parts: readonly (string | Buffer)[]): Promise<Socket> {
    return new Promise((resolve) => {
      const socket = connect(port, '127.0.0.1', () => {
        for (const part of parts) socket.write(part);
        socket.write('', () => resolve(socket));
      });
      socket.pause().on('error', () => resolve(socket));
      this.#sockets.push(socket);
    });
  }

  closeSockets(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }

  /** Throws unless alice can use the Kafka port, the gateway, the registry, the console and the health check. */
  async expectServing(): Promise<void> {
    await this.capped.expectServing('alice');
    const api = this.api('alice');
    const body = JSON.stringify({ records: [{ value: 'x'.repeat(200_000) }] });
    const replies = [
      await api.request('POST', '/topics/alice', { body, type: jsonRecords }),
      await api.request('GET', '/topics/alice/partitions/0/records'),
      await api.request('POST', '/subjects/alice-value', {
        body: `{"schema":"\\"string\\""}${' '.repeat(200_000)}`,
        type: plainJson,
      }),
      await (await this.console('alice')).request('GET', '/api/v1/topics/alice/messages?limit=1'),
      await new HttpClient(this.adminPort).request('GET', '/health/live'),
    ];
    for (const { status, text } of replies) assert.equal(status, 200, text.slice(0, 300));
  }

  /** Runs `work`, and throws if it blocks the event loop, takes too much memory, or keeps alice from being served. */
  async expectBounded(context: TestContext, work: () => Promise<unknown>): Promise<void> {
    const { capped } = this;
    capped.resetPeakRss();
    const beforeBytes = Math.max(capped.peakRssBytes, warmBytes);
    try {
      const stallMs = await capped.longestStallMs(async () => {
        await work();
        await this.expectServing();
      });
      const growthBytes = Math.max(0, capped.peakRssBytes - beforeBytes);
      const [growth, peak] = [growthBytes, capped.peakRssBytes].map((bytes) => Math.round(bytes / mebibyte));
      context.diagnostic(`longest stall ${Math.round(stallMs)} ms of CPU, memory +${growth} MiB, peak ${peak} MiB`);
      assert.ok(stallMs < maxStallMs, `another client waited for ${Math.round(stallMs)} ms of CPU time`);
      assert.ok(growthBytes < maxGrowthBytes, `the broker grew by ${growth} MiB`);
    } finally {
      this.closeSockets();
    }
  }

  /**
   * Resolves when the broker has finished processing everything that it was sent. The limit is on CPU time, because a busy
   * machine stretches the same work. There, a broker that uses little CPU may also just be waiting for a core.
   */
  async whenIdle(): Promise<void> {
    const { capped } = this;
    const startMs = capped.cpuMs;
    for (;;) {
      const { cpuMs, eventLoopRunnableMs } = capped;
      await sleep(1_000);
      if (capped.cpuMs - cpuMs <= 100 && capped.eventLoopRunnableMs - eventLoopRunnableMs < 500) return;
      assert.ok(capped.cpuMs - startMs < maxBusyCpuMs, 'the broker stays busy');
    }
  }

  async stop(): Promise<void> {
    this.closeSockets();
    await this.capped.stop();
  }
}

export function authorizationOf(user: User): string {
  return `Basic ${Buffer.from(`${user}:${passwordOf(user)}`).toString('base64')}`;
}

/** Builds the request line and headers of a request from mallory. */
export function headOf(requestLine: string, ...headers: readonly string[]): string {
  return [`${requestLine} HTTP/1.1`, 'host: localhost', `authorization: ${authorizationOf('mallory')}`, ...headers, '', ''].join(
    '\r\n',
  );
}

export function times<T>(count: number, item: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => item(index));
}

export function batchOf(values: readonly Uint8Array[], codec: NonNullable<Batch['codec']> = 0): Batch {
  return { codec, records: values.map((value) => ({ key: null, value, timestamp: Date.now() })) };
}

/** A value in the wire format of Confluent's serializers. */
export function framed(schemaId: number, ...parts: readonly Uint8Array[]): Buffer {
  const header = Buffer.alloc(5);
  header.writeInt32BE(schemaId, 1);
  return Buffer.concat([header, ...parts]);
}

/** Encodes an Avro array of `count` zero-length items. */
export function avroArrayOf(count: number): Buffer {
  const bytes: number[] = [];
  let rest = count * 2;
  for (; rest > 127; rest >>>= 7) bytes.push((rest & 127) | 128);
  return Buffer.from([...bytes, rest, 0]);
}
