/** Looks up a broker's inter-broker address in its registration. */
import type { NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';

/** Returns the `host:port` of a broker's gRPC listener, or undefined if it is not registered. */
export function rpcAddressOf(image: MetadataImage, brokerId: NodeId, listenerName: string): string | undefined {
  const endpoint = image.brokers.get(brokerId)?.endPoints.find(({ name }) => name === listenerName);
  if (endpoint === undefined) return undefined;
  return endpoint.host.includes(':') ? `[${endpoint.host}]:${endpoint.port}` : `${endpoint.host}:${endpoint.port}`;
}
