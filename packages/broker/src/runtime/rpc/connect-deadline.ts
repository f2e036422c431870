/**
 * Adds connection timeouts for inter-broker links, which grpc-js lacks.
 *
 * Without them, a connection attempt during a network outage waits for TCP's retries, which are 1, 2, 4, … 32 seconds apart, so
 * links would stay down for half a minute after the outage. A peer that accepts a connection and sends nothing would be waited
 * for forever. The grpc-js connector is patched only for channels that set the options below.
 */
import { Http2SubchannelConnector } from '@grpc/grpc-js/build/src/transport.js';
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net';
import { secureLink, type LinkTarget } from './link-security.ts';

/** Channel option: the TCP connect timeout in milliseconds. */
export const connectTimeoutOption = 'jackdaw.connect_timeout_ms';
/** Channel option: the timeout in milliseconds for the peer's first byte after connecting. */
export const firstByteTimeoutOption = 'jackdaw.first_word_timeout_ms';

/** Channel option: a `LinkTarget`, set if the connection must use TLS. */
export const linkTargetOption = 'jackdaw.link_target';

export interface ConnectLimits {
  readonly connectMs: number;
  readonly firstByteMs: number;
}

type Options = Readonly<Record<string, unknown>>;

interface Connector {
  tcpConnect: (this: Connector, address: TcpNetConnectOpts, options: Options) => Promise<Socket>;
}

/** Patches grpc-js. Call it once, before the first channel is created. */
export function installConnectDeadline(): void {
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  const withoutDeadline = connector.tcpConnect;
  connector.tcpConnect = function tcpConnect(address, options) {
    const connectMs = options[connectTimeoutOption];
    const firstByteMs = options[firstByteTimeoutOption];
    if (typeof connectMs !== 'number' || typeof firstByteMs !== 'number') return withoutDeadline.call(this, address, options);
    return connectLink(address, { connectMs, firstByteMs }, options[linkTargetOption] as LinkTarget | undefined);
  };
}

/** Connects to another node, with TLS if there is a `target`. */
export function connectLink(address: TcpNetConnectOpts, limits: ConnectLimits, target?: LinkTarget): Promise<Socket> {
  const dial = (): Promise<Socket> => connectInTime(address, limits);
  return target === undefined ? dial() : dial().then((socket) => secureLink(socket, target, dial));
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
