/**
 * Detects a new schema version that changes only documentation. Such a version is compatible even if it is too complex to
 * compare.
 */
import type { Imports } from './format.ts';
import { InvalidSchemaError } from './invalid-schema-error.ts';
import { isArray, isObject, parseJson, writeJson, type Json } from './json.ts';

interface Source {
  readonly text: string;
  readonly imports: Imports;
}

/** The schema keywords whose values are data. A `description` key inside such a value is part of the data, not documentation. */
const dataKeywords: ReadonlySet<string> = new Set(['default', 'const', 'enum']);

export function differOnlyIn(keywords: readonly string[], a: Source, b: Source): boolean {
  if (a.imports.size !== b.imports.size || [...a.imports].some(([name, text]) => b.imports.get(name) !== text)) return false;
  try {
    return writeJson(without(keywords, parseJson(a.text))) === writeJson(without(keywords, parseJson(b.text)));
  } catch (error) {
    if (error instanceof InvalidSchemaError) return false;
    throw error;
  }
}

function without(keywords: readonly string[], value: Json): Json {
  if (isArray(value)) return value.map((item) => without(keywords, item));
  if (!isObject(value)) return value;
  const kept = new Map<string, Json>();
  for (const [name, item] of value) {
    if (typeof item === 'string' && keywords.includes(name)) continue;
    kept.set(name, dataKeywords.has(name) ? item : without(keywords, item));
  }
  return kept;
}
