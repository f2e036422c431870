/**
 * Calls this broker's schema registry in-process through its REST API, as the console's user.
 */
import { ApiError, notFound } from '@jackdaw/http';
import type { ConsoleHost, ConsoleUser } from '../host.ts';

export interface RegistryCall {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly body?: unknown;
}

/** Returns the response body, or throws an `ApiError` with the registry's message. */
export async function callRegistry<Result>(
  { host, user }: { readonly host: ConsoleHost; readonly user: ConsoleUser },
  { method = 'GET', url, body }: RegistryCall,
): Promise<Result> {
  if (host.schemas === null) throw notFound('this broker has no schema registry: schema.registry.port is not set');
  const { status, text } = await host.schemas.ask({ method, url, body }, user);
  const response = JSON.parse(text) as Result & { readonly message?: string; readonly error_code?: number };
  if (status === 200) return response;
  throw new ApiError(
    status,
    `SCHEMA_REGISTRY_${response.error_code ?? status}`,
    response.message ?? 'the schema registry rejected the request',
  );
}
