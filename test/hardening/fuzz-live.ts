/**
 * Sends mutated requests to a live broker process (F4, F5, F7, F8, F9). A full run has at least 100,000 requests.
 *
 * The broker must stay alive with bounded memory and event-loop delay. Every well-formed request must get a decodable response,
 * and a periodic probe on a fresh connection must get correct ones. The log must show no internal error, because invalid values
 * must be rejected with Kafka errors rather than exceptions. Once all connections are closed, no request or file may be left
 * open.
 *
 *   node dist/test/hardening/fuzz-live.js [count] [seed] [file for the broker's log]
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Prng } from '@jackdaw/base';
import { retryUntil } from '@jackdaw/harness';
import {
  apiDefinitions,
  ApiKey,
  apis,
  apiVersionsRequest,
  apiVersionsResponse,
  decodeBody,
  deleteTopicsRequest,
  deleteTopicsResponse,
  encodeRequestFrame,
  Reader,
  readResponseHeader,
  zeroUuid,
} from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { createTopic, expectServing, metadata } from './broker-probe.ts';
import { BrokerProcess } from './broker-process.ts';
import { mutateBytes, pick } from './mutations.ts';
import { RawConnection } from './raw-connection.ts';
import { RequestGenerator } from './request-generator.ts';

export interface FuzzResult {
  readonly requests: number;
  readonly conversations: number;
  /** The number of well-formed requests that got a decodable response. */
  readonly answered: number;
  /** The number of connections that the broker closed. */
  readonly closed: number;
  /** The number of connections that were abandoned while the broker was still waiting. */
  readonly parked: number;
  readonly probes: number;
  readonly startRssMiB: number;
  readonly maxRssMiB: number;
  readonly endRssMiB: number;
  readonly slowestProbeMs: number;
  readonly seconds: number;
  /** The number of responses to well-formed requests, by API. */
  readonly answeredByApi: Readonly<Record<string, number>>;
  /** Counts of each problem found: error log lines, UNKNOWN_SERVER_ERROR responses and undecodable responses. */
  readonly findings: ReadonlyMap<string, number>;
}

export interface FuzzOptions {
  readonly count: number;
  readonly seed: number;
  readonly concurrency?: number;
  /** Called with each progress line. */
  readonly onProgress?: (line: string) => void;
  /** A file to which the broker's log is written at the end. Setting it also raises the log level to info. */
  readonly outputFile?: string;
}

const steadyTopic = 'steady';
const fuzzedTopics = ['fuzz-a', 'fuzz-b', 'fuzz-c'];
const probeEveryRequests = 1_000;
const cleanEveryProbes = 4;
/** The timeout of a probe. After a fuzzed UnregisterBroker, the broker leads no partitions until it has registered again. */
const probeTimeoutMs = 10_000;
/** A connection is abandoned after this much silence, plus a few round-trip times measured on another connection. */
const quietMs = 80;
const quietRoundTrips = 4;
const bounds = { rssGrowthBytes: 600 * 1024 * 1024, slowestProbeMs: 5_000 };

export async function fuzzLive(options: FuzzOptions): Promise<FuzzResult> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-fuzz-'));
  const [port = 0, controllerPort = 0, adminPort = 0] = await freePorts(3);
  const settings = [
    `admin.port=${adminPort}`,
    `log.level=${options.outputFile === undefined ? 'warn' : 'info'}`,
    'group.initial.rebalance.delay.ms=0',
    'group.min.session.timeout.ms=100',
    'offsets.topic.num.partitions=4',
  ];
  const broker = new BrokerProcess({ port, controllerPort, dataDir: join(directory, 'data'), settings });
  try {
    await broker.whenAccepting();
    const result = await new FuzzRun(broker, adminPort, options).run();
    const ended = await broker.stop();
    assert.equal(ended.code, 0, `the broker did not stop cleanly: ${ended.signal ?? ended.code}\n${ended.output.slice(-4000)}`);
    return result;
  } finally {
    if (broker.isRunning) await broker.kill();
    if (options.outputFile !== undefined) writeFileSync(options.outputFile, broker.output);
    rmSync(directory, { recursive: true, force: true });
  }
}

class FuzzRun {
  readonly #broker: BrokerProcess;
  readonly #adminPort: number;
  readonly #options: FuzzOptions;
  readonly #prng: Prng;
  readonly #generator: RequestGenerator;
  /** The API versions that the broker advertises. */
  #served: { readonly apiKey: number; readonly first: number; readonly last: number }[] = [];
  readonly #counts = { requests: 0, conversations: 0, answered: 0, closed: 0, parked: 0, probes: 0 };
  readonly #answeredByApi = new Map<string, number>();
  readonly #findings = new Map<string, number>();
  #slowestProbeMs = 0;
  /** The latest round-trip time on the monitoring connection, which reflects the broker's current load. */
  #roundTripMs = 0;
  #maxRss = 0;
  #isOver = false;
  #correlationId = 1_000_000;
  #readOutput = 0;

  constructor(broker: BrokerProcess, adminPort: number, options: FuzzOptions) {
    this.#broker = broker;
    this.#adminPort = adminPort;
    this.#options = options;
    this.#prng = new Prng(options.seed);
    const knowledge = {
      topics: new Map<string, string>(),
      memberIds: new Set<string>(),
      producerIds: new Set<number>(),
      sessionIds: new Set<number>(),
      generationIds: new Set<number>(),
    };
    this.#generator = new RequestGenerator(this.#prng, knowledge);
  }

  async run(): Promise<FuzzResult> {
    const configs = { 'max.message.bytes': '1048588', 'retention.ms': '-1', 'min.insync.replicas': '1' };
    await createTopic(this.#broker.port, steadyTopic, { configs });
    await this.#restoreTopics();
    this.#served = await this.#servedVersions();
    const startRss = this.#broker.residentBytes;
    const start = performance.now();
    const watch = this.#watch();
    const workers = Array.from({ length: this.#options.concurrency ?? 32 }, () => this.#converse());
    try {
      await Promise.all(workers);
    } finally {
      this.#isOver = true;
    }
    const seconds = (performance.now() - start) / 1000;
    await watch;
    await this.#probe();
    await this.#expectQuiet();
    this.#readLog();
    const mib = (bytes: number): number => Math.round(bytes / 1024 / 1024);
    const rss = { startRssMiB: mib(startRss), maxRssMiB: mib(this.#maxRss), endRssMiB: mib(this.#broker.residentBytes) };
    const slowestProbeMs = Math.round(this.#slowestProbeMs);
    assert.ok(this.#maxRss - startRss < bounds.rssGrowthBytes, `memory grew from ${rss.startRssMiB} to ${rss.maxRssMiB} MiB`);
    assert.ok(slowestProbeMs < bounds.slowestProbeMs, `a probe took ${slowestProbeMs} ms`);
    const answeredByApi = Object.fromEntries(this.#answeredByApi);
    return { ...this.#counts, ...rss, slowestProbeMs, seconds, answeredByApi, findings: this.#findings };
  }

  async #converse(): Promise<void> {
    while (this.#counts.requests < this.#options.count) {
      await this.#conversation();
      this.#counts.conversations++;
      if (Math.floor(this.#counts.requests / probeEveryRequests) > this.#counts.probes) {
        this.#counts.probes++;
        await this.#probe();
        if (this.#counts.probes % cleanEveryProbes === 0) await this.#restoreTopics();
      }
    }
  }

  /** Opens a connection and pipelines some well-formed requests, followed by mutated ones. */
  async #conversation(): Promise<void> {
    const prng = this.#prng;
    const connection = await RawConnection.open(this.#broker.port).catch((error: unknown) => {
      throw new Error(`the broker does not accept connections:\n${this.#broker.output.slice(-4000)}`, { cause: error });
    });
    try {
      // A busy broker accepts connections slowly. That wait must not count as silence.
      await connection.request({ request: apiVersionsRequest, response: apiVersionsResponse, version: 0, body: {} });
      const expected = new Map<number, { apiKey: number; version: number }>();
      for (let left = prng.below(5); left > 0; left--) {
        const request = this.#wellFormed();
        // A Produce request with acks=0 gets no response.
        if (!request.isSilent) expected.set(request.correlationId, request);
        connection.send(request.frame);
        this.#counts.requests++;
      }
      for (let left = pick([0, 1, 1, 2, 3, 5], prng); left > 0; left--) {
        connection.send(this.#mutated());
        this.#counts.requests++;
      }
      await this.#readResponses(connection, expected);
    } finally {
      connection.close();
    }
  }

  async #readResponses(connection: RawConnection, expected: Map<number, { apiKey: number; version: number }>): Promise<void> {
    for (;;) {
      let frame: Buffer | null;
      try {
        frame = await connection.nextFrame(quietMs + quietRoundTrips * this.#roundTripMs);
      } catch {
        this.#counts.parked++;
        return;
      }
      if (frame === null) {
        this.#counts.closed++;
        return;
      }
      const correlationId = frame.length >= 4 ? frame.readInt32BE(0) : -1;
      const request = expected.get(correlationId);
      if (request === undefined) continue;
      expected.delete(correlationId);
      this.#checkAnswer(frame, request);
    }
  }

  #checkAnswer(frame: Buffer, { apiKey, version }: { apiKey: number; version: number }): void {
    const definition = apiDefinitions.get(apiKey);
    if (definition === undefined) return;
    try {
      const reader = new Reader(frame);
      readResponseHeader(reader, apiKey, version);
      const response = decodeBody(definition.response, version, reader);
      this.#counts.answered++;
      this.#answeredByApi.set(definition.name, (this.#answeredByApi.get(definition.name) ?? 0) + 1);
      this.#generator.learn(response);
    } catch (error) {
      this.#onFinding(
        `undecodable response: ${definition.name} v${version}: ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }

  #wellFormed(): { frame: Buffer; correlationId: number; apiKey: number; version: number; isSilent: boolean } {
    const prng = this.#prng;
    const { apiKey, first, last } = pick(this.#served, prng);
    const version = prng.between(first, last);
    const definition = apiDefinitions.get(apiKey);
    if (definition === undefined) throw new RangeError(`no API ${apiKey}`);
    const draft = this.#generator.draft(apiKey, version);
    const correlationId = ++this.#correlationId;
    const clientId = pick([null, '', 'fuzz', '__proto__', 'é\u0000\n\u001b[31m'], prng);
    const frame = Buffer.concat(
      encodeRequestFrame({
        schema: definition.request,
        header: { apiKey, apiVersion: version, correlationId, clientId },
        body: draft,
      }),
    );
    const isSilent = apiKey === ApiKey.Produce && (draft as { acks: number }).acks === 0;
    return { frame, correlationId, apiKey, version, isSilent };
  }

  /** Returns a mutated frame. Its length prefix is usually correct, so that it reaches a decoder. */
  #mutated(): Uint8Array {
    const prng = this.#prng;
    const { frame } = this.#wellFormed();
    const other = this.#wellFormed().frame;
    if (prng.chance(0.08)) return mutateBytes(frame, prng, other);
    // Half of the time, keep the header intact and mutate only the body.
    const headerEnd = prng.chance(0.5) ? Math.min(frame.length, 14 + Math.max(0, frame.readInt16BE(12))) : 4;
    const body = mutateBytes(frame.subarray(headerEnd), prng, other.subarray(Math.min(other.length, 14)));
    const length = Buffer.alloc(4);
    length.writeInt32BE(headerEnd - 4 + body.length);
    return Buffer.concat([length, frame.subarray(4, headerEnd), body]);
  }

  /** Checks that a fresh connection gets correct responses. */
  async #probe(): Promise<void> {
    try {
      await retryUntil('right answers', () => expectServing(this.#broker.port, steadyTopic).then(() => true), {
        timeoutMs: probeTimeoutMs,
      });
    } catch (error) {
      const { requests } = this.#counts;
      throw new Error(`not served after ${requests} requests, seed ${this.#options.seed}:\n${this.#broker.output.slice(-4000)}`, {
        cause: error,
      });
    }
    this.#readLog();
    const { requests, answered, closed, parked } = this.#counts;
    const rss = Math.round(this.#broker.residentBytes / 1024 / 1024);
    this.#options.onProgress?.(`${requests} requests, ${answered} answered, ${closed} closed, ${parked} parked, RSS ${rss} MiB`);
  }

  /** Deletes the topics that the fuzzer created and recreates those that it deleted, so that the broker's state stays small. */
  async #restoreTopics(): Promise<void> {
    const { port } = this.#broker;
    const connection = await RawConnection.open(port);
    try {
      const known = (await metadata(connection, null)).topics.flatMap(({ name }) => (name === null ? [] : [name]));
      const extraTopics = known.filter(
        (name) => name !== steadyTopic && !fuzzedTopics.includes(name) && !name.startsWith('__consumer'),
      );
      await connection.request({
        request: deleteTopicsRequest,
        response: deleteTopicsResponse,
        version: 6,
        body: { topics: extraTopics.map((name) => ({ name, topicId: zeroUuid })), timeoutMs: 10_000 },
      });
    } finally {
      connection.close();
    }
    for (const name of fuzzedTopics) {
      this.#generator.knowledge.topics.set(
        name,
        await createTopic(port, name, { partitions: 2 }).catch(() => 'AAAAAAAAAAAAAAAAAAAAAQ'),
      );
    }
  }

  async #servedVersions(): Promise<{ apiKey: number; first: number; last: number }[]> {
    const connection = await RawConnection.open(this.#broker.port);
    // The broker advertises the telemetry APIs only while a subscription exists.
    const resources = [{ resourceType: 16, resourceName: 'fuzz', configs: [{ name: 'metrics', value: '*' }] }];
    await connection.request({ ...apis.alterConfigs, version: 2, body: { resources, validateOnly: false } });
    const response = await connection.request({
      request: apiVersionsRequest,
      response: apiVersionsResponse,
      version: 3,
      body: { clientSoftwareName: 'fuzz', clientSoftwareVersion: '1' },
    });
    connection.close();
    return response.apiKeys.flatMap(({ apiKey, minVersion, maxVersion }) => {
      const definition = apiDefinitions.get(apiKey);
      return definition === undefined ? [] : [{ apiKey, first: Math.max(minVersion, definition.minVersion), last: maxVersion }];
    });
  }

  /** Samples the broker's memory and responsiveness until the run ends. */
  async #watch(): Promise<void> {
    const connection = await RawConnection.open(this.#broker.port);
    while (!this.#isOver) {
      this.#maxRss = Math.max(this.#maxRss, this.#broker.residentBytes);
      const before = performance.now();
      const body = { clientSoftwareName: 'watch', clientSoftwareVersion: '1' };
      try {
        await connection.request({ request: apiVersionsRequest, response: apiVersionsResponse, version: 3, body });
      } catch (error) {
        if (this.#broker.isRunning) this.#onFinding(`the watching connection failed: ${String(error)}`);
        break;
      }
      this.#roundTripMs = performance.now() - before;
      this.#slowestProbeMs = Math.max(this.#slowestProbeMs, this.#roundTripMs);
      await sleep(100);
    }
    connection.close();
  }

  /** Checks that no requests or connections remain after all clients have disconnected. */
  async #expectQuiet(): Promise<void> {
    const deadline = performance.now() + 30_000;
    let open = -1;
    let connections = -1;
    let text = '';
    while (performance.now() < deadline) {
      text = await (await globalThis.fetch(`http://127.0.0.1:${this.#adminPort}/metrics`)).text();
      open = sumOf(text, /^kafka_network_requestchannel_requestqueuesize\S* (\S+)$/gim);
      connections = sumOf(text, /^kafka_server_socket_server_metrics_connection_count\S* (\S+)$/gim);
      if (open === 0 && connections === 0) return;
      await sleep(100);
    }
    const left = `${open} open requests and ${connections} connections`;
    this.#onFinding(`30 s after the last client there are ${left}: ${waitingRequests(text)}`);
  }

  #readLog(): void {
    const { output } = this.#broker;
    const end = output.lastIndexOf('\n') + 1;
    const lines = output.slice(this.#readOutput, end).split('\n');
    this.#readOutput = Math.max(this.#readOutput, end);
    for (const line of lines) {
      const finding = findingOf(line);
      if (finding !== null) this.#onFinding(finding);
    }
  }

  #onFinding(what: string): void {
    const count = this.#findings.get(what) ?? 0;
    if (count === 0) this.#options.onProgress?.(`FINDING ${what}`);
    this.#findings.set(what, count + 1);
  }
}

function sumOf(text: string, pattern: RegExp): number {
  return [...text.matchAll(pattern)].reduce((sum, [, value]) => sum + Number(value), 0);
}

/** Formats the count and oldest age of the waiting requests per API, such as `JoinGroup 2 for 31 s`. */
function waitingRequests(text: string): string {
  const ages = new Map(
    [...text.matchAll(/^jackdaw_waiting_requests_age_seconds\{request="(\w+)"\} (\S+)$/gm)].map(([, api, age]) => [
      api,
      Number(age),
    ]),
  );
  return [...text.matchAll(/^jackdaw_waiting_requests\{request="(\w+)"\} (\S+)$/gm)]
    .map(([, api, count]) => `${api} ${count} for ${Math.round(ages.get(api) ?? 0)} s`)
    .join(', ');
}

/** Returns the problem that a line of the broker's output shows, or null if there is none. */
function findingOf(line: string): string | null {
  if (line.trim() === '') return null;
  let entry: { level?: string; msg?: string; api?: string | number; err?: { message?: string; stack?: string } };
  try {
    entry = JSON.parse(line) as typeof entry;
  } catch {
    return /^broker \d+ is serving|^warning/.test(line) ? null : `output: ${line.slice(0, 300)}`;
  }
  if (entry.level !== 'error' && entry.level !== 'fatal') return null;
  // Expected after the broker is unregistered and registers again. As in Kafka, electing the last known leader counts as
  // unclean.
  if (entry.msg === 'unclean leader elected: committed records may be lost') return null;
  const frame = (entry.err?.stack ?? '').split('\n').slice(0, 3).join(' ').trim();
  return `${entry.msg} ${entry.api ?? ''}: ${entry.err?.message ?? ''} ${frame}`.slice(0, 500);
}

if (process.argv[1] === fileURLToPath(import.meta.url) && process.env['NODE_TEST_CONTEXT'] === undefined) {
  const [count = '100000', seed = '1', outputFile] = process.argv.slice(2);
  const write = (line: string): boolean => process.stdout.write(`${line}\n`);
  const result = await fuzzLive({
    count: Number(count),
    seed: Number(seed),
    onProgress: write,
    ...(outputFile === undefined ? {} : { outputFile }),
  });
  const { findings, ...stats } = result;
  write(
    JSON.stringify({ seed: Number(seed), ...stats, requestsPerSecond: Math.round(result.requests / result.seconds) }, null, 2),
  );
  for (const [what, times] of findings) write(`${times} times: ${what}`);
  if (findings.size > 0) process.exitCode = 1;
}
