/** Parses a record header that a user has typed. */
import type { ValidationError } from '../validation-error.ts';

/** Splits `name:value` or `name=value` at the first separator. Spaces are kept. */
export function parseHeader(text: string): { key: string; value: string } | ValidationError {
  const at = text.search(/[:=]/);
  return at <= 0 ? `"${text}" is not name:value` : { key: text.slice(0, at), value: text.slice(at + 1) };
}
