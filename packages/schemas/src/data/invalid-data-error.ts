/**
 * Thrown for JSON or bytes that do not match their schema. The message is meant for the data's sender, and starts with the
 * field's path, such as `items[2].price`.
 */
import { isJsonNumber } from './json-number.ts';

export class InvalidDataError extends Error {
  override readonly name = 'InvalidDataError';
}

/** Thrown for data that may well match its schema, but is too large or too deeply nested to convert. */
export class DataLimitError extends InvalidDataError {}

const maxExcerptLength = 60;
/** Map keys come from the data, so they can be as long as the record. */
const maxPathPartLength = 200;

/** Formats a value for an error message, truncating it if it is long. */
export function excerptOf(value: unknown): string {
  const text = isJsonNumber(value) ? String(value) : (JSON.stringify(value, exactNumbersAsText) ?? 'nothing');
  return text.length > maxExcerptLength ? `${text.slice(0, maxExcerptLength)}…` : text;
}

function exactNumbersAsText(_: string, value: unknown): unknown {
  return isJsonNumber(value) && typeof value !== 'number' ? String(value) : value;
}

/** Formats a path of field names and array indexes, such as `items[2].price`. */
export function pathText(path: readonly (string | number)[]): string {
  const text = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part.slice(0, maxPathPartLength)}`)).join('');
  return text === '' ? 'the value' : text.replace(/^\./, '');
}
