/**
 * Checks whether a request may make changes. Cross-site requests are rejected earlier, by `@jackdaw/http`.
 */
import type { IncomingMessage } from 'node:http';
import { ApiError } from '@jackdaw/http';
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
