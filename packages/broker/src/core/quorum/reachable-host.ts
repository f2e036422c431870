/**
 * Chooses the host at which a registering broker's controller listener is recorded, and so at which its followers fetch.
 *
 * A broker whose config names no such host uses its machine's host name, which other machines may not know. The hosts that it
 * advertises to clients are no safer, because they may belong to a proxy. Only another node can tell, so the controller pings
 * them. The host name stays unless it fails and the same process responds at another host.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerRegistrationRequest } from '@jackdaw/protocol';
import { addressText } from '../../runtime/config/endpoints.ts';
import type { PingResult } from './ping-node.ts';

export interface ReachableHostOptions {
  readonly image: MetadataImage;
  readonly listenerName: string;
  /** The controller's machine. */
  readonly machine: string;
  readonly ping: (address: string) => Promise<PingResult>;
}

/** Returns the request with the chosen host in its listeners. */
export async function withReachableHost(
  request: BrokerRegistrationRequest,
  { image, listenerName, machine, ping }: ReachableHostOptions,
): Promise<BrokerRegistrationRequest> {
  const { brokerId, incarnationId, listeners, fallbackHosts } = request;
  const listener = listeners.find(({ name }) => name === listenerName);
  if (listener === undefined || fallbackHosts.length === 0) return request;
  const withHost = (host: string): BrokerRegistrationRequest => ({
    ...request,
    listeners: listeners.map((one) => (one === listener ? { ...one, host } : one)),
  });
  const isReachedAt = async (host: string): Promise<boolean> => {
    const response = await ping(addressText({ host, port: listener.port }));
    return typeof response === 'object' && response.incarnationId === incarnationId;
  };

  const existing = image.brokers.get(brokerId);
  const existingHost = existing?.endPoints.find(({ name }) => name === listenerName)?.host;
  const previousHost = fallbackHosts.find((host) => host === existingHost) ?? listener.host;
  // The broker repeats its request if the pings outlast its timeout.
  if (existing?.incarnationId === incarnationId) return withHost(previousHost);
  // A machine usually knows its own name, so a controller on the broker's machine must not undo another controller's choice.
  const preferredHost = request.machine === machine ? previousHost : listener.host;
  if (await isReachedAt(preferredHost)) return withHost(preferredHost);
  const otherHosts = [listener.host, ...fallbackHosts].filter((host) => host !== preferredHost);
  const areReached = await Promise.all(otherHosts.map(isReachedAt));
  return withHost(otherHosts[areReached.indexOf(true)] ?? previousHost);
}
