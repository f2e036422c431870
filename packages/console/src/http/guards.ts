/**
 * Checks whether a request may make changes. Cross-site requests are rejected earlier, by `@jackdaw/http`.
 */
import type { IncomingMessage } from 'node:http';
import { ApiError, badRequest } from '@jackdaw/http';
import type { ConsoleSettings } from '../host.ts';

const writeHeader = 'x-jackdaw-console';

export function expectWrite(request: IncomingMessage, { isReadOnly }: ConsoleSettings): void {
  if (request.headers[writeHeader] === undefined) {
    throw new ApiError(403, 'BAD_REQUEST', `write requests require the header ${writeHeader}: 1`);
  }
  if (!isReadOnly) return;
  const remedy = 'set jackdaw.console=on to allow changes, if only administrators can reach the admin port';
  throw new ApiError(403, 'READ_ONLY', `this console is read-only; ${remedy}`);
}

/** Rejects unknown and repeated query parameters. Ignoring a misspelled `dryRun` or filter would change more than intended. */
export function expectParameters(query: URLSearchParams, names: readonly string[]): void {
  for (const name of query.keys()) {
    if (!names.includes(name)) {
      const known = names.length === 0 ? 'this request takes none' : `this request takes ${names.join(', ')}`;
      throw badRequest(`unknown query parameter ${JSON.stringify(name.slice(0, 80))}; ${known}`);
    }
    if (query.getAll(name).length > 1) throw badRequest(`the query parameter ${name} is repeated; give it once`);
  }
}
