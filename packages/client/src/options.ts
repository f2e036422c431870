/**
 * Connection options: addresses, timeouts and security.
 *
 * Only the bootstrap servers are required. Compression codecs are injected, so that this package depends on no compression
 * library.
 */
import type { ConnectionOptions } from 'node:tls';
import type { Codecs } from '@jackdaw/protocol';
import type { Address, ClientPlatform } from './platform.ts';
import { systemClientPlatform } from './system-client-platform.ts';

/** SASL credentials; PLAIN and OAUTHBEARER should only be used over TLS. */
export type SaslOptions = PasswordLogin | TokenLogin;

export interface PasswordLogin {
  readonly mechanism: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512';
  readonly username: string;
  readonly password: string;
  /** For SCRAM: `username` is a delegation token id, and `password` is the token's HMAC. */
  readonly isDelegationToken?: boolean;
}

export interface TokenLogin {
  readonly mechanism: 'OAUTHBEARER';
  /** Returns an unexpired access token. Called for each new connection. `rejected` is a token that must not come from a cache. */
  readonly token: (rejected?: string) => Promise<string>;
  /** SASL extensions (KIP-342), by which some hosted Kafka services select the cluster. */
  readonly extensions?: ReadonlyMap<string, string>;
}

export interface ClientOptions {
  /** "host:port,host:port" or a list of "host:port"; a missing port means 9092. */
  readonly bootstrapServers: string | readonly string[];
  /** Sent with every request; default "jackdaw". */
  readonly clientId?: string;
  /** The broker that gets all admin requests while it is live, so that this client and that broker see each change at once. */
  readonly adminBrokerId?: number;
  /** True if the platform's sockets are authenticated links inside the cluster, so that errors must not suggest TLS or SASL. */
  readonly isPreauthenticated?: boolean;
  /** The timeout for establishing a TCP or TLS connection. Default 10 s. */
  readonly connectTimeoutMs?: number;
  /**
   * If a connection has not opened after this time, another attempt starts beside it. An address such as a Kubernetes service
   * leads to several brokers, and may pick a dead one. By default there is a single attempt.
   */
  readonly connectAttemptDelayMs?: number;
  /** The timeout for one response. Default 30 s. */
  readonly requestTimeoutMs?: number;
  /** The total timeout for one call, including retries. Default 60 s. */
  readonly deadlineMs?: number;
  /** The initial retry backoff. It doubles after each failure, up to ten times this value. Default 100 ms. */
  readonly retryBackoffMs?: number;
  /** Metadata older than this is fetched again before use; default 5 min. */
  readonly metadataMaxAgeMs?: number;
  /** Fails every request to a Jackdaw cluster below `jackdaw.version` 7. Default false. */
  readonly rejectsOldClusters?: boolean;
  /** Compression for records; without it only uncompressed batches can be written and read. */
  readonly codecs?: Codecs;
  /** TLS with Node's options; absent means a plain connection. */
  readonly tls?: ConnectionOptions;
  readonly sasl?: SaslOptions;
  /** The clock, randomness and sockets. Defaults to the real ones; the simulator passes its own. */
  readonly platform?: ClientPlatform;
}

/** {@link ClientOptions} with its defaults filled in. */
export interface ResolvedOptions {
  readonly bootstrap: readonly Address[];
  readonly clientId: string;
  readonly adminBrokerId: number | undefined;
  readonly isPreauthenticated: boolean;
  readonly connectTimeoutMs: number;
  readonly connectAttemptDelayMs: number | undefined;
  readonly requestTimeoutMs: number;
  readonly deadlineMs: number;
  readonly retryBackoffMs: number;
  readonly metadataMaxAgeMs: number;
  readonly rejectsOldClusters: boolean;
  readonly codecs: Codecs | undefined;
  readonly tls: ConnectionOptions | undefined;
  readonly sasl: SaslOptions | undefined;
  readonly platform: ClientPlatform;
}

/** Fills in the defaults. Throws RangeError for a malformed address. */
export function resolveOptions(options: ClientOptions): ResolvedOptions {
  return {
    bootstrap: parseBootstrap(options.bootstrapServers),
    clientId: options.clientId ?? 'jackdaw',
    adminBrokerId: options.adminBrokerId,
    isPreauthenticated: options.isPreauthenticated ?? false,
    connectTimeoutMs: options.connectTimeoutMs ?? 10_000,
    connectAttemptDelayMs: options.connectAttemptDelayMs,
    requestTimeoutMs: options.requestTimeoutMs ?? 30_000,
    deadlineMs: options.deadlineMs ?? 60_000,
    retryBackoffMs: options.retryBackoffMs ?? 100,
    metadataMaxAgeMs: options.metadataMaxAgeMs ?? 300_000,
    rejectsOldClusters: options.rejectsOldClusters ?? false,
    codecs: options.codecs,
    tls: options.tls,
    sasl: options.sasl,
    platform: options.platform ?? systemClientPlatform,
  };
}

/** Splits "a:1,b:2" into addresses; a listener prefix such as `PLAINTEXT://` is accepted and dropped. */
export function parseBootstrap(servers: string | readonly string[]): Address[] {
  const list = typeof servers === 'string' ? servers.split(',') : servers;
  const addresses = list.map((text) => text.trim()).filter((text) => text !== '');
  if (addresses.length === 0) throw new RangeError('no bootstrap server was specified');
  return addresses.map(parseAddress);
}

/** One "host", "host:port" or "[ipv6]:port". */
export function parseAddress(text: string): Address {
  const bare = text.replace(/^[A-Za-z0-9_]+:\/\//, '');
  const match = /^(\[[0-9a-fA-F:.%a-z]+\]|[^:[\]]+)(?::(\d{1,5}))?$/.exec(bare);
  if (match === null) throw new RangeError(`"${text}" is not a host:port address`);
  const port = match[2] === undefined ? 9092 : Number(match[2]);
  if (port < 1 || port > 65_535) throw new RangeError(`"${text}" has a port outside 1..65535`);
  return { host: (match[1] as string).replace(/^\[|\]$/g, ''), port };
}

export function formatAddress(address: Address): string {
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`;
}
