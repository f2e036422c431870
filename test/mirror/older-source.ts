/**
 * Proxies that make a broker look like an older Kafka or Jackdaw, by advertising only what the older release had.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { ApiKey, apis, decodeBody, encodeResponseFrame, ErrorCode, Reader, readResponseHeader } from '@jackdaw/protocol';

/** The newest version that Kafka 1.1 supports of each API that a mirror uses. */
const newestVersions = new Map<number, number>([
  [ApiKey.Fetch, 7],
  [ApiKey.ListOffsets, 2],
  [ApiKey.Metadata, 5],
  [ApiKey.OffsetFetch, 3],
  [ApiKey.FindCoordinator, 1],
  [ApiKey.ListGroups, 1],
  [ApiKey.ApiVersions, 1],
  [ApiKey.DescribeConfigs, 1],
]);

interface Release {
  readonly newestOf: (apiKey: number) => number;
  /** The `jackdaw.version` to report instead of the real one. */
  readonly level?: number;
}

interface RequestHeader {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
}

/** Starts a proxy for the broker at `address` that behaves like Kafka 1.1, and returns the proxy's address. */
export function asKafka11(context: TestContext, address: string): Promise<string> {
  return startProxy(context, address, { newestOf: (apiKey) => newestVersions.get(apiKey) ?? -1 });
}

/** Starts a proxy that can list the configs of only client metrics, like Kafka 4.0, and returns its address. */
export function withoutConfigListing(context: TestContext, address: string): Promise<string> {
  return startProxy(context, address, { newestOf: (apiKey) => (apiKey === ApiKey.ListConfigResources ? 0 : Infinity) });
}

/** Starts a proxy that reports `jackdaw.version` 5, and returns its address. */
export function atLevel5(context: TestContext, address: string): Promise<string> {
  return startProxy(context, address, { newestOf: () => Infinity, level: 5 });
}

async function startProxy(context: TestContext, address: string, release: Release): Promise<string> {
  const sockets = new Set<Socket>();
  const server = createServer((client) => {
    const broker = connect(Number(address.split(':').at(-1)), '127.0.0.1');
    for (const socket of [client, broker]) {
      sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => [client, broker].map((one) => one.destroy()));
    }
    const port = client.localPort ?? 0;
    const inFlight = new Map<number, RequestHeader>();
    onFrames(client, (frame) => {
      const requestHeader = {
        apiKey: frame.readInt16BE(4),
        apiVersion: frame.readInt16BE(6),
        correlationId: frame.readInt32BE(8),
      };
      const newest = release.newestOf(requestHeader.apiKey);
      inFlight.set(requestHeader.correlationId, requestHeader);
      if (requestHeader.apiVersion <= newest) broker.write(frame);
      else if (requestHeader.apiKey === ApiKey.ApiVersions)
        client.write(unsupportedVersionResponse(requestHeader.correlationId, newest));
      // Kafka closes the connection on a request that it does not support.
      else client.destroy();
    });
    onFrames(broker, (frame) => {
      const requestHeader = inFlight.get(frame.readInt32BE(4));
      inFlight.delete(frame.readInt32BE(4));
      client.write(requestHeader === undefined ? frame : asOlder(frame, requestHeader, port, release));
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const own = server.address();
  return `127.0.0.1:${typeof own === 'object' ? own?.port : own}`;
}

/** Calls `take` with each complete frame, including its length prefix. */
function onFrames(socket: Socket, take: (frame: Buffer) => void): void {
  let received = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    while (received.length >= 4 && received.length >= 4 + received.readInt32BE(0)) {
      const end = 4 + received.readInt32BE(0);
      take(received.subarray(0, end));
      received = received.subarray(end);
    }
  });
}

function unsupportedVersionResponse(correlationId: number, newest: number): Buffer {
  const header = { apiKey: ApiKey.ApiVersions, apiVersion: 0, correlationId };
  const apiKeys = [{ apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: newest }];
  const body = { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys };
  return Buffer.concat(encodeResponseFrame({ schema: apis.apiVersions.response, header, body }));
}

/** Rewrites a response so that clients keep connecting to the proxy and see no newer API versions. */
function asOlder(frame: Buffer, header: RequestHeader, port: number, { newestOf, level }: Release): Buffer {
  const reader = new Reader(frame.subarray(4));
  readResponseHeader(reader, header.apiKey, header.apiVersion);
  if (header.apiKey === ApiKey.Metadata) {
    const schema = apis.metadata.response;
    const body = decodeBody(schema, header.apiVersion, reader);
    const brokers = body.brokers.map((broker) => ({ ...broker, port }));
    return Buffer.concat(encodeResponseFrame({ schema, header, body: { ...body, brokers } }));
  }
  if (header.apiKey !== ApiKey.ApiVersions) return frame;
  const schema = apis.apiVersions.response;
  const body = decodeBody(schema, header.apiVersion, reader);
  const apiKeys = body.apiKeys.flatMap((range) => {
    const newest = newestOf(range.apiKey);
    return newest < 0 ? [] : [{ ...range, maxVersion: Math.min(range.maxVersion, newest) }];
  });
  const finalizedFeatures =
    level === undefined ? body.finalizedFeatures : [{ name: 'jackdaw.version', minVersionLevel: level, maxVersionLevel: level }];
  return Buffer.concat(encodeResponseFrame({ schema, header, body: { ...body, apiKeys, finalizedFeatures } }));
}
