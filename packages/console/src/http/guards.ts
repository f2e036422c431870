/**
 * Checks whether a request may make changes. Cross-site requests are rejected earlier, by `@jackdaw/http`.
 */
import type { IncomingMessage } from 'node:http';
import { ApiError } from '@jackdaw/http';
import type { ConsoleSettings } from '../host.ts';

const writeHeader = 'x-jackdaw-console';

export function expectWrite(request: IncomingMessage, { isReadOnly }: ConsoleSettings): void {
  if (request.headers[writeHeader] === undefined) {
    throw new ApiError(403, 'BAD_REQUEST', `a request that changes something needs the header ${writeHeader}: 1`);
  }
  if (!isReadOnly) return;
  const remedy = 'jackdaw.console=on allows changes, on an admin port that only administrators reach';
  throw new ApiError(403, 'READ_ONLY', `this console is read-only; ${remedy}`);
}
