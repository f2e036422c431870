/**
 * Calls this broker's schema registry in-process through its REST API, as the console's user.
 */
import { ResponseDiscardedError } from '@jackdaw/client';
import { ApiError, notFound, type RequestScope } from '@jackdaw/http';
import type { ConsoleHost, ConsoleUser } from '../host.ts';

export interface RegistryCall {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly body?: unknown;
}

/** Returns the response body, or throws an `ApiError` with the registry's message. */
export async function callRegistry<Result>(
  { host: { schemas }, user, scope }: { readonly host: ConsoleHost; readonly user: ConsoleUser; readonly scope: RequestScope },
  { method = 'GET', url, body }: RegistryCall,
): Promise<Result> {
  if (schemas === null) throw notFound('this broker has no schema registry: schema.registry.port is not set');
  const { status, text } = await scope.receive(async (admit) => {
    const result = await schemas.ask({ method, url, body }, user, scope);
    // If there is no memory for the response, discard it, so that the request is repeated later. That is safe only for a GET.
    if (method === 'GET' && !admit(result.text.length)) throw new ResponseDiscardedError(`no memory for ${url}`);
    return result;
  });
  const response = JSON.parse(text) as Result & { readonly message?: string; readonly error_code?: number };
  if (status === 200) return response;
  throw new ApiError(
    status,
    `SCHEMA_REGISTRY_${response.error_code ?? status}`,
    response.message ?? 'the schema registry rejected the request',
  );
}
