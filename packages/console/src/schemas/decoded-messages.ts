/**
 * Adds the decoded JSON to messages that were serialized with a schema, or the reason why they cannot be decoded.
 */
import { schemaFrameOf, type RecordPart } from '@jackdaw/client';
import type { Bytes, Message } from '../contract.ts';
import type { ConsoleUser, SchemaAccess } from '../host.ts';

/** Matches a key or value, in text or base64, that starts with the wire format's zero magic byte, or a schema header. */
const mayHaveSchema = /"(?:key|value)":\{(?:"text":"\\u0000|"base64":"AA)|"key":"__(?:key|value)_schema_id"/;

/** Takes and returns a {@link Message} as JSON. */
export async function withSchemas(
  schemas: SchemaAccess | null,
  json: string,
  { topic, user, readAtMs }: { readonly topic: string; readonly user: ConsoleUser; readonly readAtMs: number },
): Promise<string> {
  if (schemas === null || !mayHaveSchema.test(json)) return json;
  const message = JSON.parse(json) as Message;
  const headers = message.headers.map(({ key, value }) => ({ key, value: rawOf(value) }));
  const record = { topic, key: rawOf(message.key), value: rawOf(message.value), headers };
  const withData = async (part: RecordPart): Promise<Bytes | null> => {
    const bytes = message[part];
    const frame = schemaFrameOf(record, part);
    return bytes === null || frame === null ? bytes : { ...bytes, ...(await schemas.decode(frame, user, readAtMs)) };
  };
  return JSON.stringify({ ...message, key: await withData('key'), value: await withData('value') });
}

/** Returns null for truncated bytes, which cannot be decoded. */
function rawOf(bytes: Bytes | null): Uint8Array | null {
  if (bytes === null || bytes.isCut === true) return null;
  return bytes.text === undefined ? Buffer.from(bytes.base64 ?? '', 'base64') : Buffer.from(bytes.text);
}
