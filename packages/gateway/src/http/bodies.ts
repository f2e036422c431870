/**
 * The size limits of the gateway's request bodies. `@jackdaw/http` reads them, within the memory that all requests share.
 */
import { fieldsOf, readJson, type Fields } from '@jackdaw/http';
import type { Call } from './call.ts';
import { expectJson } from './media-types.ts';

/** Some records of a megabyte in base64, or ten thousand small ones. */
export const maxBodyBytes = 8 * 1024 * 1024;
/** For requests without records, such as creating a topic or committing offsets. */
const maxFieldBytes = 64 * 1024;

/** The properties of a JSON object; none without a body. */
export async function readFields({ request, scope }: Call): Promise<Fields> {
  expectJson(request);
  const body = await readJson(scope, maxFieldBytes);
  return body === undefined ? {} : fieldsOf(body);
}
