/**
 * Data, as JSON or as bytes, that does not fit its schema. The message is for the sender of the data, and begins with the path of
 * the field, such as `items[2].price`.
 */
export class InvalidDataError extends Error {
  override readonly name = 'InvalidDataError';
}

const maxExcerptLength = 60;
/** Map keys come from the data, so they can be as long as the record. */
const maxPathPartLength = 200;

/** A value for an error message, shortened if it is long. */
export function excerptOf(value: unknown): string {
  const text = typeof value === 'bigint' ? String(value) : (JSON.stringify(value, bigintsAsText) ?? 'nothing');
  return text.length > maxExcerptLength ? `${text.slice(0, maxExcerptLength)}…` : text;
}

function bigintsAsText(_: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}

/** The path of a value: names of fields, and indexes in lists. */
export function pathText(path: readonly (string | number)[]): string {
  const text = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part.slice(0, maxPathPartLength)}`)).join('');
  return text === '' ? 'the value' : text.replace(/^\./, '');
}
