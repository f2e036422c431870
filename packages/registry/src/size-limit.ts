/**
 * Limits the size of the registry, which every broker holds in memory.
 *
 * Stored schemas cannot be evicted, so the last quarter of the limit is reserved for users with low usage. The topic does not
 * record who registered a schema, so a user's usage is the size of the subjects that the user may change.
 */
import { registryErrors, type Decision, type RegistryState, type Steps } from '@jackdaw/schemas';
import type { Caller } from './host.ts';

interface SizeLimit {
  readonly caller: Caller;
  readonly maxBytes: number;
}

const reservedFraction = 1 / 4;
/** A user whose usage is below this fraction of the limit may use the reserve. */
const userFraction = 1 / 32;
/** Contexts outlive their subjects and count toward no user's usage, so they have a separate limit. */
const maxContexts = 1_000;
const maxContextLength = 255;
const subjectsPerStep = 500;
const remedy = 'delete unused subjects permanently, or raise schema.registry.max.bytes';

/** Returns the decision, or throws if it would write to a full registry. The limit can be exceeded by one write. */
export function* withinSizeLimit<Result>(
  state: RegistryState,
  deciding: Decision<Result> | Steps<Decision<Result>>,
  { caller, maxBytes }: SizeLimit,
): Steps<Decision<Result>> {
  const decision = 'records' in deciding ? deciding : yield* deciding;
  if (decision.records.length === 0) return decision;
  const { sizeBytes } = state;
  if (sizeBytes >= maxBytes) {
    throw registryErrors.notPermitted(`The registry holds ${sizeBytes} bytes, and its limit is ${maxBytes}; ${remedy}`);
  }
  if (caller.may('configure', null)) return decision;
  expectRoomForContexts(state, decision);
  if (sizeBytes < maxBytes * (1 - reservedFraction)) return decision;
  const shareBytes = Math.floor(maxBytes * userFraction);
  let usedBytes = 0;
  let count = 0;
  for (const [subject, bytes] of state.subjectSizes) {
    if (++count % subjectsPerStep === 0) yield;
    if (caller.may('write', subject) || caller.may('configure', subject)) usedBytes += bytes;
    if (usedBytes < shareBytes) continue;
    const reason =
      `The registry holds ${sizeBytes} of ${maxBytes} bytes, and the rest is reserved for users with less than ` +
      `${shareBytes} bytes`;
    throw registryErrors.notPermitted(`${reason}; ${remedy}`);
  }
  return decision;
}

function expectRoomForContexts(state: RegistryState, { records }: Decision<unknown>): void {
  for (const { key } of records) {
    const { keytype, context = '' } = JSON.parse(key) as { readonly keytype?: string; readonly context?: string };
    if (keytype !== 'CONTEXT' || (state.contexts.size < maxContexts && context.length <= maxContextLength)) continue;
    const limit = `Users can create up to ${maxContexts} contexts with names of up to ${maxContextLength} characters`;
    throw registryErrors.notPermitted(`${limit}; use an existing context, or ask an administrator to create this one`);
  }
}
