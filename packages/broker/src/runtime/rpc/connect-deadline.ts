/**
 * Opens the TCP connections of inter-broker links with timeouts, which grpc-js lacks, and makes grpc-js use those connections.
 *
 * Without timeouts, a connection attempt during a network outage waits for TCP's retries, which are 1, 2, 4, … 32 seconds apart,
 * so links would stay down for half a minute after the outage. A peer that accepts a connection and sends nothing would be waited
 * for forever. The grpc-js connector is patched only for channels that set the option below.
 */
import { experimental } from '@grpc/grpc-js';
import { Http2SubchannelConnector } from '@grpc/grpc-js/build/src/transport.js';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import { splitAddress } from './link-security.ts';

/** Channel option: the `Connect` function that opens the channel's connections. */
export const connectOption = 'jackdaw.connect';
/** The scheme of a channel's target that keeps grpc-js from resolving the host name, which is left to `connectOption`. */
export const unresolvedScheme = 'jackdaw';

/** Returns a connected socket, secured if necessary. */
export type Connect = () => Promise<Socket>;

export interface ConnectLimits {
  readonly connectMs: number;
  readonly firstByteMs: number;
}

interface Connector {
  tcpConnect: (this: Connector, address: TcpNetConnectOpts, options: Readonly<Record<string, unknown>>) => Promise<Socket>;
}

/** How long one address of a name has to connect before the next is tried too (RFC 8305). */
const nextAddressDelayMs = 250;

/** Patches grpc-js. Call it once, before the first channel is created. */
export function installConnector(): void {
  experimental.registerResolver(unresolvedScheme, PassThroughResolver);
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  const original = connector.tcpConnect;
  connector.tcpConnect = function tcpConnect(address, options) {
    const custom = options[connectOption] as Connect | undefined;
    return custom === undefined ? original.call(this, address, options) : custom();
  };
}

/** Gives grpc-js a channel's `host:port` as its only address. */
class PassThroughResolver implements experimental.Resolver {
  readonly #publish: () => void;
  #publishing: NodeJS.Immediate | null = null;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#publish = () => void listener(experimental.statusOrFromValue([{ addresses: [splitAddress(path)] }]), {}, null, '');
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    this.#publishing ??= setImmediate(this.#publish);
  }

  /** grpc-js also calls this when a channel becomes idle, and resolves again at its next use. */
  destroy(): void {
    clearImmediate(this.#publishing ?? undefined);
    this.#publishing = null;
  }
}

/** Connects to the first of a host's IP addresses that accepts. An attempt that is slow continues beside the later ones. */
export function connectToAny(ips: readonly string[], options: TcpNetConnectOpts, limits: ConnectLimits): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const untried = [...ips];
    const errors: Error[] = [];
    let isConnected = false;
    let timer: NodeJS.Timeout | undefined;
    const onConnected = (socket: Socket): void => {
      clearTimeout(timer);
      if (isConnected) socket.destroy();
      isConnected = true;
      resolve(socket);
    };
    const onFailed = (error: Error): void => {
      errors.push(error);
      tryNext();
    };
    const tryNext = (): void => {
      clearTimeout(timer);
      if (errors.length === ips.length) return reject(combinedError(errors));
      const host = untried.shift();
      if (host === undefined || isConnected) return;
      connectInTime({ ...options, host }, limits).then(onConnected, onFailed);
      if (untried.length > 0) timer = setTimeout(tryNext, nextAddressDelayMs);
    };
    tryNext();
  });
}

/** A peer may be alive at an address that timed out, so the refusals at its other addresses are not reported then. */
function combinedError(errors: readonly Error[]): Error {
  return (
    errors.find(({ message }) => message.includes('timed out')) ?? new Error(errors.map(({ message }) => message).join(', '))
  );
}

function connectInTime(address: TcpNetConnectOpts, limits: ConnectLimits): Promise<Socket> {
  const where = `${address.host}:${address.port}`;
  return new Promise((resolve, reject) => {
    const socket = connect(address);
    const timer = setTimeout(() => {
      socket.destroy(new Error(`connecting to ${where} timed out after ${limits.connectMs} ms`));
    }, limits.connectMs);
    const onClose = (): void => {
      clearTimeout(timer);
      reject(new Error(`connection to ${where} closed`));
    };
    // Keep this listener attached, because nothing else handles errors of the raw socket under TLS.
    socket.on('error', reject);
    socket.once('close', onClose);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('close', onClose);
      expectFirstByte(socket, where, limits.firstByteMs);
      resolve(socket);
    });
  });
}

/** Closes the socket if nothing arrives in time. An HTTP/2 server always sends its settings first. */
function expectFirstByte(socket: Socket, where: string, timeoutMs: number): void {
  const timer = setTimeout(() => {
    if (socket.bytesRead === 0)
      socket.destroy(new Error(`${where} accepted the connection but sent nothing for ${timeoutMs} ms`));
  }, timeoutMs);
  timer.unref();
  socket.once('close', () => clearTimeout(timer));
}
