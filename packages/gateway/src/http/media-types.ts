/**
 * Maps the REST Proxy's media types, such as `application/vnd.kafka.json.v2+json`, to key and value formats.
 */
import type { IncomingMessage } from 'node:http';
import type { DataFormat } from '../records/data-formats.ts';
import { restCodes, RestError } from './rest-error.ts';

export const restJson = 'application/vnd.kafka.v2+json';
export const plainJson = 'application/json';

const embedded = /^application\/vnd\.kafka\.([a-z]+)\.v2\+json$/;
const formats: ReadonlyMap<string, DataFormat> = new Map<string, DataFormat>([
  ['binary', 'binary'],
  ['json', 'json'],
  ['avro', 'avro'],
  ['jsonschema', 'jsonschema'],
  ['protobuf', 'protobuf'],
]);

/** Returns the format of the keys and values in a request's body. */
export function sentFormat({ headers }: IncomingMessage): DataFormat {
  const type = typeIn(headers['content-type'] ?? '');
  if (type === plainJson) return 'json';
  const format = formats.get(embedded.exec(type)?.[1] ?? '');
  if (format !== undefined) return format;
  const remedy = `send the header content-type: application/vnd.kafka.json.v2+json`;
  throw new RestError(restCodes.unsupportedMediaType, `The content type is ${type.slice(0, 100) || 'missing'}; ${remedy}`);
}

export function isPlainJson({ headers }: IncomingMessage): boolean {
  return typeIn(headers['content-type'] ?? '') === plainJson;
}

/**
 * Checks the content type of a request without records. Non-JSON types are rejected, because a cross-site page could send them
 * without a CORS preflight.
 */
export function expectJson({ headers }: IncomingMessage): void {
  const type = typeIn(headers['content-type'] ?? '');
  if (type === '' || type === plainJson || type === restJson || embedded.test(type)) return;
  throw new RestError(restCodes.unsupportedMediaType, `The content type is ${type.slice(0, 100)}; send ${restJson}`);
}

/** Returns the record format in the Accept header, or null if any format is acceptable. */
export function acceptedFormat({ headers }: IncomingMessage): DataFormat | null {
  const types = (headers.accept ?? '').split(',', 20).map(typeIn);
  const named = types.flatMap((type) => embedded.exec(type)?.[1] ?? []);
  if (named.length === 0) return null;
  const format = named.map((name) => formats.get(name)).find((one) => one !== undefined);
  if (format !== undefined) return format;
  throw new RestError(restCodes.formatMismatch, `unsupported record format ${named[0]}; use ${[...formats.keys()].join(' or ')}`);
}

export function mediaTypeOf(format: DataFormat): string {
  return `application/vnd.kafka.${format}.v2+json`;
}

/** Chooses plain JSON only if the client does not accept a Kafka media type. */
export function responseContentType({ headers }: IncomingMessage): string {
  const accepted = headers.accept ?? '';
  return accepted.includes(plainJson) && !accepted.includes('vnd.kafka') ? plainJson : restJson;
}

function typeIn(value: string): string {
  return (value.split(';', 1)[0] ?? '').trim().toLowerCase();
}
