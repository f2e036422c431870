/**
 * A minimal HTTP client for the schema registry, which runs on every broker of a test cluster.
 */
import type { TestCluster } from '@jackdaw/testing';

export interface RegistryResponse {
  readonly status: number;
  readonly body: unknown;
}

export interface RegistryRequest {
  /** The id of the broker to send the request to. Defaults to 1. */
  readonly broker?: number;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export const registryConfig = { 'schema.registry.port': 0 };

export function registryUrl(cluster: TestCluster, broker = 1): string {
  return `http://127.0.0.1:${cluster.broker(broker).broker?.registryPort}`;
}

export async function requestRegistry(
  cluster: TestCluster,
  [method, path]: readonly [method: string, path: string],
  { broker = 1, body, headers = {} }: RegistryRequest = {},
): Promise<RegistryResponse> {
  const response = await fetch(`${registryUrl(cluster, broker)}${path}`, {
    method,
    headers: { ...(body !== undefined && { 'content-type': 'application/vnd.schemaregistry.v1+json' }), ...headers },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return { status: response.status, body: await response.json() };
}

export function basic(login: string): Record<string, string> {
  return { authorization: `Basic ${Buffer.from(login).toString('base64')}` };
}

/** Returns an Avro record schema with this many optional fields. Each is compatible with the one that has one field fewer. */
export function recordWith(fields: number, name = 'Order'): { readonly schema: string } {
  const all = Array.from({ length: fields }, (_, i) => ({ name: `f${i}`, type: 'int', default: 0 }));
  return { schema: JSON.stringify({ type: 'record', name, fields: all }) };
}
