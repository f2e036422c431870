/**
 * Adds the decoded JSON to messages that were serialized with a schema.
 */
import type { Bytes, Message } from '../contract.ts';
import type { ConsoleUser, SchemaAccess } from '../host.ts';

/** Matches a key or value, in text or base64, that starts with the schema wire format's zero magic byte. */
const mayHaveSchema = /"(?:key|value)":\{(?:"text":"\\u0000|"base64":"AA)/;

/** Takes and returns a {@link Message} as JSON. */
export async function withSchemas(schemas: SchemaAccess | null, json: string, user: ConsoleUser): Promise<string> {
  if (schemas === null || !mayHaveSchema.test(json)) return json;
  const message = JSON.parse(json) as Message;
  const [key, value] = [await withData(schemas, message.key, user), await withData(schemas, message.value, user)];
  return JSON.stringify({ ...message, key, value });
}

async function withData(schemas: SchemaAccess, bytes: Bytes | null, user: ConsoleUser): Promise<Bytes | null> {
  if (bytes === null || bytes.isCut === true) return bytes;
  const raw = bytes.text === undefined ? Buffer.from(bytes.base64 ?? '', 'base64') : Buffer.from(bytes.text);
  const data = await schemas.decode(raw, user);
  return data === null ? bytes : { ...bytes, data };
}
