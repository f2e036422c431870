/**
 * Lets an operator correct a connection limit that rejects every new connection.
 *
 * Other clients can use up any limit, and a dynamic one cannot be changed in the config file. So a few connections from the
 * broker's own machine are admitted beyond it. They last only seconds, and can only read and change configs and quotas.
 * Authentication and ACLs apply as usual.
 */
import type { Buffer } from 'node:buffer';
import type { Timers } from '@jackdaw/base';
import { ApiKey } from '@jackdaw/protocol';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import type { ClientSocket } from '../../runtime/platform/socket-network.ts';

const maxConnections = 16;
const lifetimeMs = 10_000;

const allowedApis: ReadonlySet<number> = new Set([
  ApiKey.ApiVersions,
  ApiKey.SaslHandshake,
  ApiKey.SaslAuthenticate,
  ApiKey.Metadata,
  ApiKey.DescribeCluster,
  ApiKey.DescribeConfigs,
  ApiKey.AlterConfigs,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.DescribeClientQuotas,
  ApiKey.AlterClientQuotas,
]);

export class ReservedConnections {
  readonly #timers: Timers;
  /** Oldest first. */
  readonly #sockets = new Set<ClientSocket>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Admits a local socket. The oldest one makes room for it, so that idle clients cannot fill the reserve too. */
  tryAdmit(socket: ClientSocket): boolean {
    const { remoteAddress = '', localAddress } = socket;
    if (remoteAddress !== localAddress && !isLoopbackHost(remoteAddress.replace(/^::ffff:/, ''))) return false;
    const [oldest] = this.#sockets;
    if (oldest !== undefined && this.#sockets.size >= maxConnections) {
      this.#sockets.delete(oldest);
      oldest.destroy();
    }
    this.#sockets.add(socket);
    const timer = this.#timers.setTimer(lifetimeMs, () => socket.destroy());
    socket.on('close', () => {
      this.#sockets.delete(socket);
      timer.cancel();
    });
    return true;
  }
}

export function isAllowedInReserve(frame: Buffer): boolean {
  return frame.length >= 2 && allowedApis.has(frame.readInt16BE(0));
}
