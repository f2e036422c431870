/**
 * The one limit on the work of parsing, comparing and validating. A short text can describe work that grows exponentially.
 */
import { limitTable } from '@jackdaw/base';
import type { Imports } from './format.ts';

interface Source {
  readonly text: string;
  readonly imports: Imports;
}

/**
 * Returns the step budget for processing these schemas. A step takes about a microsecond. The budget grows with their length,
 * because large schemas are processed in a worker thread.
 */
export function maxStepsFor(...sources: readonly Source[]): number {
  let steps = limitTable.schemaSteps.value;
  for (const { text, imports } of sources) for (const { length } of [text, ...imports.values()]) steps += length;
  return steps;
}
