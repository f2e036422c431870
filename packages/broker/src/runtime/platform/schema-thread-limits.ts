/** The limits of the worker threads that parse schemas. They follow the broker's configs. */
import type { Limits } from '@jackdaw/base';

/**
 * The heap that a schema thread needs for each byte of the largest schema. A parsed schema takes about 20 times the size of its
 * text, and a comparison needs two schemas.
 */
const heapPerSchemaByte = 64;

export function schemaThreadLimits(limits: Limits): { readonly timeoutMs: () => number; readonly heapBytes: () => number } {
  return {
    timeoutMs: () => limits.valueOf('schemaWorkTime'),
    heapBytes: () => heapPerSchemaByte * limits.valueOf('schemaBytes'),
  };
}
