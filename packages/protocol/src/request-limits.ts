/**
 * Errors for messages that are well formed but too large to handle, and the response that reports one.
 */
import { limitTable, smallNumberBound } from '@jackdaw/base';
import type { ErrorCode } from './error-codes.ts';
import { defaultOf } from './plan.ts';
import type { MessageSchema } from './schema.ts';

/** A request has more elements than the reader's limit, or a response has more bytes than the writer's. */
export class MessageLimitError extends Error {
  override readonly name: string = 'MessageLimitError';
}

export const maxLargeNumbers = limitTable.largeNumbers.value;

/** A request exceeds {@link maxLargeNumbers}, which no config raises. */
export class LargeNumbersError extends MessageLimitError {
  override readonly name = 'LargeNumbersError';

  constructor(last: number) {
    super(
      `the request has more than ${maxLargeNumbers} different partition numbers, ids or epochs below -1 or above ` +
        `${smallNumberBound - 1}, such as ${last}: name only partitions and brokers that exist`,
    );
  }
}

/** The number of string bytes that count as one additional element toward the request limit. */
export const stringBytesPerElement = 64;
/** Every valid topic name is shorter than this. */
export const longNameBytes = 256;

/**
 * Returns the extra elements that long names add to a request's element count. Handlers repeat a group id or topic name in the
 * key, record or error message of every partition under it, so each such array element counts once more per 256 characters of the
 * name.
 */
export function repeatedNameElements(value: unknown, inherited = 0): number {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return 0;
  let total = 0;
  if (Array.isArray(value)) {
    for (const element of value) total += inherited + repeatedNameElements(element, inherited);
    return total;
  }
  const fields = Object.values(value);
  let weight = inherited;
  for (const field of fields) if (typeof field === 'string') weight += Math.floor(field.length / longNameBytes);
  for (const field of fields) total += repeatedNameElements(field, weight);
  return total;
}

export const maxNameLength = limitTable.nameLength.value;

/** A request exceeds {@link maxNameLength}, which no config raises. */
export class LongNameError extends MessageLimitError {
  override readonly name = 'LongNameError';
}

/** The string fields that are not names or ids, and are never used as keys. */
const textFields: ReadonlySet<string> = new Set(['value', 'committedMetadata', 'reason', 'errorMessage', 'subscribedTopicRegex']);

/** Throws {@link LongNameError} if a decoded request or header has a name or id above {@link maxNameLength}. */
export function expectShortNames(value: unknown, field = ''): void {
  if (typeof value === 'string' && value.length > maxNameLength && !textFields.has(field))
    throw new LongNameError(`${field} has ${value.length} characters, but the limit is ${maxNameLength}: use a shorter one`);
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  if (Array.isArray(value)) for (const element of value) expectShortNames(element, field);
  else for (const [name, inner] of Object.entries(value)) expectShortNames(inner, name);
}

/** A response with only an error, for a request that was not decoded. Null if this version has no top-level error code. */
export function errorOnlyResponse(
  { shape }: MessageSchema,
  version: number,
  error: { readonly errorCode: ErrorCode; readonly errorMessage: string },
): unknown {
  const versions = shape.fields.find(([name]) => name === 'errorCode')?.[1].versions;
  if (versions === undefined || version < versions[0] || version > versions[1]) return null;
  const defaults = shape.fields.map(([name, field]) => {
    const isNullable = field.nullableVersions !== null && version >= field.nullableVersions[0];
    return [name, defaultOf(isNullable ? field : { shape: field.shape, defaultValue: field.defaultValue ?? undefined })];
  });
  return { ...Object.fromEntries(defaults), ...error };
}
