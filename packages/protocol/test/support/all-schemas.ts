/**
 * Collects the package's message schemas, for tests that iterate over all of them.
 */
import * as protocol from '../../src/index.ts';
import type { MessageSchema } from '../../src/schema.ts';
import { fieldTypes } from '../../src/schema.ts';

/** The first Jackdaw-specific API key. Such messages have no Kafka definition to compare with. */
export const firstOwnKey = 20_000;

export const allSchemas: readonly MessageSchema[] = Object.values(protocol as Record<string, unknown>).filter(isSchema);

function isSchema(value: unknown): value is MessageSchema {
  const isTable = typeof value === 'object' && value !== null && fieldTypes in value && 'flexibleFrom' in value;
  return isTable && ((value as MessageSchema).key ?? 0) < firstOwnKey;
}

export function versionsOf({ versions: [first, last] }: MessageSchema): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

/** Returns every version of every message, with a display name. */
export function eachVersion(): { schema: MessageSchema; version: number; name: string }[] {
  return allSchemas.flatMap((schema) =>
    versionsOf(schema).map((version) => ({ schema, version, name: `${schema.name} v${version}` })),
  );
}
