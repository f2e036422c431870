/**
 * Abstracts the network between brokers and clients: it assigns broker addresses and injects link faults.
 *
 * The 'loopback' kind supports no faults. With 'namespaces', each broker has a separate network stack, so any link can drop
 * some or all packets in either direction. 'links' adds a proxy in front of each broker, for connections that are slow,
 * fragmented, reset or half-open.
 */
import type { LaunchCommand } from '@jackdaw/harness';
import type { LinkFault } from './tcp-proxy.ts';

/** One end of a link: a broker's node id, or all clients in this process. */
export type Party = number | 'clients';

export type NetworkKind = 'loopback' | 'namespaces' | 'links';

export interface ClusterNetwork {
  readonly kind: NetworkKind;
  addressOf(nodeId: number): string;
  /** Wraps a broker's command so that it runs in the broker's network namespace. */
  enter(nodeId: number, command: LaunchCommand): LaunchCommand;
  /** Starts dropping all packets from `from` to `to`, or the given fraction of them. The reverse direction is unaffected. */
  drop(from: Party, to: Party, share?: number): void;
  /** Applies the fault to all new and existing connections from `from` to the broker. */
  disturb(from: Party, to: number, fault: LinkFault): void;
  /** Removes all link faults. */
  heal(): void;
  /** Tears down the network. Idempotent. */
  close(): void;
}

const unsupportedMessage = 'a network on loopback has no links that could be broken';

export const loopback: ClusterNetwork = {
  kind: 'loopback',
  addressOf: () => '127.0.0.1',
  enter: (_nodeId, command) => command,
  drop() {
    throw new Error(unsupportedMessage);
  },
  disturb() {
    throw new Error(unsupportedMessage);
  },
  heal: () => {},
  close: () => {},
};
