/**
 * Checks whether a request may make changes. Cross-site requests are rejected earlier, by `@jackdaw/http`.
 */
import type { IncomingMessage } from 'node:http';
import { ApiError, expectNoMisuse, expectOnly, expectSingleValues, fieldsOf, type Fields } from '@jackdaw/http';
import type { ConsoleSettings } from '../host.ts';
import type { Call, Route } from './call.ts';

const writeHeader = 'x-jackdaw-console';
/**
 * Fields and parameters that narrow a write to some topics or partitions. A route that does not support one rejects it, because
 * ignoring it would change more than the client intends. A value that only repeats the name in the path is allowed.
 */
const selectors = ['topic', 'topics', 'partition', 'partitions'];

export function expectWrite(request: IncomingMessage, { isReadOnly }: ConsoleSettings): void {
  if (request.headers[writeHeader] === undefined) {
    throw new ApiError(403, 'BAD_REQUEST', `write requests require the header ${writeHeader}: 1`);
  }
  if (!isReadOnly) return;
  const remedy = 'set jackdaw.console=on to allow changes, if only administrators can reach the admin port';
  throw new ApiError(403, 'READ_ONLY', `this console is read-only; ${remedy}`);
}

/** Checks the query parameters and the body fields of a write. */
export function expectInput(route: Route, { name, query, body }: Pick<Call, 'name' | 'query' | 'body'>): void {
  const { fields = [], parameters = [], isStrict = false, unsupported = [] } = route;
  const inQuery = Object.fromEntries(query);
  const inBody = fieldsOf(body ?? {});
  expectSingleValues(query, parameters);
  const unknown = isStrict ? Object.keys(inQuery) : [];
  const selectorsIn = (given: Fields): string[] => selectors.filter((selector) => given[selector] !== name);
  expectNoMisuse(inQuery, parameters, { unsupported: [...unknown, ...selectorsIn(inQuery)], what: 'query parameter' });
  if (isStrict) expectOnly(inBody, fields, parameters.includes('dryRun') ? '. For a dry run, add ?dryRun=1 to the URL' : '');
  else expectNoMisuse(inBody, fields, { unsupported: [...unsupported, ...selectorsIn(inBody)] });
}
