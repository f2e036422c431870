/**
 * Makes a Kafka admin client that connects to the controller port fail at once, with the remedy. Kafka's controllers serve admin
 * requests on that port (`--bootstrap-controller`, KIP-919), and a client that is merely disconnected retries until it times out.
 *
 * Any other client is disconnected, so that it tries the next address of its `bootstrap.servers`.
 *
 * The client is not authenticated. So every response is a constant, and no request body is decoded.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import {
  ApiKey,
  apis,
  encodeResponseFrame,
  ErrorCode,
  isSupportedVersion,
  ProtocolError,
  Reader,
  readRequestHeader,
  type RequestHeader,
} from '@jackdaw/protocol';

const remedy =
  "This is Jackdaw's controller port, which only brokers use. Use --bootstrap-server (bootstrap.servers) with a broker's address";

/** The limit on all that one connection sends, which also bounds its responses. A client needs a few hundred bytes. */
const maxReceivedBytes = 4096;
const sizeFieldBytes = 4;

/**
 * Only clients with one of these software names get the list of APIs, because they keep a list for each connection. Others, such
 * as kafka-python, would apply this port's list to the whole cluster.
 */
const softwareNames = ['apache-kafka-java', 'jackdaw'];

/** Metadata is listed although it gets no response, because Java clients treat its absence as fatal. */
const apiKeys = [apis.apiVersions, apis.metadata, apis.saslHandshake, apis.describeCluster].map(
  ({ key, minVersion, maxVersion }) => {
    return { apiKey: key, minVersion, maxVersion };
  },
);

/** Responds to the client's requests. The caller handles the socket's errors, and limits its lifetime. */
export function rejectKafkaClient(socket: Socket): void {
  let received = Buffer.alloc(0);
  let position = 0;
  const onData = (chunk: Buffer): void => {
    if (received.length + chunk.length > maxReceivedBytes) return void socket.destroy();
    received = Buffer.concat([received, chunk]);
    while (position + sizeFieldBytes <= received.length) {
      const start = position + sizeFieldBytes;
      const end = start + received.readUInt32BE(position);
      if (end > received.length) return;
      position = end;
      const request = new Reader(received.subarray(start, end));
      const header = headerOf(request);
      const response = header === null ? null : responseTo(header, received.subarray(end - request.remaining, end));
      if (response === null) return void socket.destroy();
      socket.write(Buffer.concat(response));
    }
  };
  socket.on('data', onData).resume();
}

/** Returns null if the header is malformed. */
function headerOf(request: Reader): RequestHeader | null {
  try {
    return readRequestHeader(request);
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}

/** Returns null if the connection should be closed. */
function responseTo(header: RequestHeader, requestBody: Buffer): Uint8Array[] | null {
  const isSupported = isSupportedVersion(header.apiKey, header.apiVersion);
  if (header.apiKey === ApiKey.ApiVersions) {
    if (!softwareNames.some((name) => requestBody.includes(name))) return null;
    // A newer client gets a v0 response, and retries with a version from it (KIP-511).
    const body = { errorCode: isSupported ? ErrorCode.NONE : ErrorCode.UNSUPPORTED_VERSION, apiKeys };
    return encodeResponseFrame({
      schema: apis.apiVersions.response,
      header: isSupported ? header : { ...header, apiVersion: 0 },
      body,
    });
  }
  if (!isSupported) return null;
  if (header.apiKey === ApiKey.DescribeCluster) {
    // Java's admin client does not retry this error.
    const errorCode = ErrorCode.UNSUPPORTED_ENDPOINT_TYPE;
    const body = { throttleTimeMs: 0, errorCode, errorMessage: remedy, clusterId: '', brokers: [] };
    return encodeResponseFrame({ schema: apis.describeCluster.response, header, body });
  }
  // SASL comes before the request that shows what the client wants, so only the client id identifies Kafka's admin tools.
  if (header.apiKey === ApiKey.SaslHandshake && header.clientId?.startsWith('adminclient-') === true) {
    // Failing here keeps the client from sending its password. The response has no error message, but clients print the list of
    // mechanisms.
    const body = { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: [`none. ${remedy}`] };
    return encodeResponseFrame({ schema: apis.saslHandshake.response, header, body });
  }
  return null;
}
