/**
 * Estimates the code that ajv generates for a schema, before it is generated. The code repeats the path of each keyword in its
 * error messages, so a short schema with long property names can become gigabytes.
 */
import { isArray, isObject, type Json } from '../json-schema/json-value.ts';

export interface CodeSize {
  /** The number of objects and arrays in the schema. */
  nodes: number;
  /** The total length of all keyword paths and repeated name lists. */
  length: number;
}

/** For these keywords, the generated code repeats a dependency's full name list once per name. */
const dependencyKeywords: ReadonlySet<string> = new Set(['dependencies', 'dependentRequired']);

export function codeSizeOf(schema: Json): CodeSize {
  const size = { nodes: 0, length: 0 };
  const visit = (value: Json, pathLength: number): void => {
    size.length += pathLength;
    if (typeof value !== 'object' || value === null) return;
    size.nodes++;
    for (const [key, inner] of Object.entries(value)) {
      if (dependencyKeywords.has(key) && isObject(inner)) {
        for (const names of Object.values(inner)) size.length += isArray(names) ? names.length * JSON.stringify(names).length : 0;
      }
      // Paths are URI-encoded, which turns one character into as many as nine.
      visit(inner, pathLength + 1 + key.length + 8 * key.replaceAll(/[\w$.-]/g, '').length);
    }
  };
  visit(schema, 0);
  return size;
}
