/**
 * Defines the size limits for the gateway's request bodies. `@jackdaw/http` enforces them and charges each body to the shared
 * memory budget.
 */
import { fieldsOf, readJson, type Fields } from '@jackdaw/http';
import type { Call } from './call.ts';
import { expectJson } from './media-types.ts';

/** Enough for a few 1 MB records in base64, or 10,000 small ones. */
export const maxBodyBytes = 8 * 1024 * 1024;
/** The limit for requests without records, such as creating a topic or committing offsets. */
const maxFieldBytes = 64 * 1024;

/** Reads the body as a JSON object. A missing body yields an empty object. */
export async function readFields({ request, scope }: Call): Promise<Fields> {
  expectJson(request);
  const body = await readJson(scope, maxFieldBytes);
  return body === undefined ? {} : fieldsOf(body);
}
