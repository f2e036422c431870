/** The limits on connections to the Kafka and HTTP ports. */
import { ceiling, fixed, kafka, kibibyte, pool } from './limit.ts';

/**
 * An idle connection takes a few KiB. Kafka has no limit by default, so this default is generous: over 15,000 with 1 GiB of
 * memory.
 */
const defaultConnections = (memoryBytes: number): number => Math.max(10_000, memoryBytes / (64 * kibibyte));

export const connectionLimits = {
  connections: pool({
    what: 'connections to the Kafka listeners',
    unit: 'count',
    key: 'max.connections',
    dynamicMin: 1,
    value: defaultConnections,
    exceeded: 'the new connection is closed. That also happens when only a fifth of `ulimit -n`, or 1,024, is left for files',
    isCommon: true,
  }),
  connectionsPerAddress: kafka({
    what: 'Kafka connections from one address',
    unit: 'count',
    key: 'max.connections.per.ip',
    exceeded: 'the new connection is closed',
  }),
  // One address may use half of the connections, because all clients behind a NAT gateway reconnect at once after a restart. The
  // other half stays free for other addresses.
  loginsPerAddress: ceiling({
    what: 'unauthenticated connections from one address',
    unit: 'count',
    key: 'jackdaw.max.logins.per.ip',
    value: (memory) => defaultConnections(memory) / 2,
    adjust: (value, setting) => setting('jackdaw.max.logins.per.ip') ?? Math.max(value, (setting('max.connections') ?? 0) / 2),
    exceeded: 'the new connection is closed',
  }),
  // Kafka has no such timeout. The default equals the Java client's `request.timeout.ms`.
  loginTime: kafka({
    what: 'time for a TLS handshake, and again for SASL authentication',
    unit: 'ms',
    key: 'jackdaw.login.timeout.ms',
    exceeded: 'the connection is closed',
  }),
  idleTime: kafka({
    what: 'idle time of a Kafka connection',
    unit: 'ms',
    key: 'connections.max.idle.ms',
    exceeded: 'the connection is closed. The API port closes idle connections after 75 s, and the admin port after 5 s',
  }),
  // Each instance of an application keeps about one connection to the registry, and only until it has cached its schemas.
  apiConnections: pool({
    what: 'HTTP connections to the API port',
    unit: 'count',
    key: 'schema.registry.max.connections',
    value: 1_000,
    exceeded: 'the connection is closed',
    isCommon: true,
  }),
  // A browser opens up to six connections to a host, so this serves 40 people at the same moment on each broker.
  consoleConnections: pool({
    what: 'HTTP connections to the console',
    unit: 'count',
    key: 'jackdaw.console.max.connections',
    dynamicMin: 8,
    value: 256,
    exceeded: 'status 503. Health probes and scrapers have 64 connections of their own',
  }),
  // The limit can be low, because browsers and common HTTP libraries do not pipeline requests.
  pipelinedHttpRequests: fixed({
    what: 'pipelined HTTP requests that wait on one port',
    unit: 'count',
    value: 256,
    exceeded: 'the connection is closed',
  }),
  // Twice Node's default, for long access tokens and cookies.
  httpHeaderBytes: fixed({
    what: "size of an HTTP request's headers",
    unit: 'bytes',
    value: 32 * kibibyte,
    exceeded: 'status 431. An admin port without a console allows 8 KiB',
  }),
  // Clients send their headers in one write, so this needs only a few round trips.
  httpHeaderTime: fixed({
    what: "time for an HTTPS handshake, and again for a request's headers",
    unit: 'ms',
    value: 10_000,
    exceeded: 'status 408, or the connection is closed. A body may take 30 s, unless it is a produce stream',
  }),
};
