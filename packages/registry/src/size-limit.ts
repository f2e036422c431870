/**
 * Limits the size of the registry, which every broker holds in memory, and the time that one request may take.
 *
 * The topic does not record who registered a schema, so the registry's memory is normally charged to no user. Once the memory
 * pool is full, a user can write only within the reserve that the pool keeps for each user. To decide whether a write fits, the
 * user is charged for all subjects that the user may change.
 */
import { limitTable, noOwner, Quota, type Ledger, type Limits } from '@jackdaw/base';
import { errorCodes, RegistryError, registryErrors, type Decision, type RegistryState, type Steps } from '@jackdaw/schemas';
import type { Caller } from './host.ts';

/** Contexts outlive their subjects and count toward no user's usage, so they have a separate limit. */
const maxContexts = limitTable.schemaContexts.value;
const maxContextLength = 255;
const subjectsPerStep = 500;

/**
 * Updates the memory ledger so that its total matches the size of the registry's state. Bytes that are not charged to a user go
 * to `noOwner`. While the state is below the limit, no user is charged.
 */
export function chargeState(ledger: Ledger, { sizeBytes }: RegistryState): void {
  if (sizeBytes < ledger.capacity)
    for (const owner of [...ledger.usedByOwner.keys()]) if (owner !== noOwner) ledger.set(owner, 0);
  ledger.set(noOwner, Math.max(0, sizeBytes - (ledger.used - ledger.usedBy(noOwner))));
}

/** Returns the decision, or throws if it would write to a full registry. The limit can be exceeded by one write. */
export function* withinSizeLimit<Result>(
  state: RegistryState,
  deciding: Decision<Result> | Steps<Decision<Result>>,
  caller: Caller,
  limits: Limits,
): Steps<Decision<Result>> {
  const decision = 'records' in deciding ? deciding : yield* deciding;
  if (decision.records.length === 0) return decision;
  const size = decision.records.reduce((most, { value }) => Math.max(most, Buffer.byteLength(value ?? '')), 0);
  expectSchemaSize(limits, size);
  const isAdministrator = caller.may('configure', null);
  if (!isAdministrator) expectRoomForContexts(state, decision);
  const ledger = limits.ledgerOf('registryState');
  chargeState(ledger, state);
  if (state.sizeBytes < ledger.capacity) return decision;
  const { owner = noOwner } = caller;
  if (!isAdministrator) {
    const usedBytes = yield* sizeOfSubjects(state, caller);
    const chargedBytes = ledger.usedBy(owner);
    ledger.set(owner, usedBytes);
    chargeState(ledger, state);
    // Double the record's size, because the estimate of the state's memory counts two bytes for each character.
    if (new Quota(ledger).tryTake(owner, 2 * size)) return decision;
    // The write is rejected, so undo the charge to this user. Several users may be allowed to change the same subjects, and
    // keeping the charge would count those subjects more than once.
    ledger.set(owner, Math.min(chargedBytes, usedBytes));
    chargeState(ledger, state);
  }
  throw registryErrors.notPermitted(
    `The registry is full; delete unused subjects permanently. ${limits.explain('registryState', state.sizeBytes)}`,
  );
}

export function expectSchemaSize(limits: Limits, bytes: number): void {
  if (limits.admits('schemaBytes', bytes)) return;
  const message = `Register operation failed because schema is too large. ${limits.explain('schemaBytes', bytes)}`;
  throw new RegistryError(errorCodes.schemaTooLarge, message);
}

export function expectInTime(limits: Limits, spentMs: number): void {
  if (limits.admits('schemaWorkTime', spentMs)) return;
  const message = `The compatibility check timed out. ${limits.explain('schemaWorkTime', spentMs)}`;
  throw new RegistryError(errorCodes.timeout, message);
}

function* sizeOfSubjects(state: RegistryState, caller: Caller): Steps<number> {
  let usedBytes = 0;
  let count = 0;
  for (const [subject, bytes] of state.subjectSizes) {
    if (++count % subjectsPerStep === 0) yield;
    if (caller.may('write', subject) || caller.may('configure', subject)) usedBytes += bytes;
  }
  return usedBytes;
}

function expectRoomForContexts(state: RegistryState, { records }: Decision<unknown>): void {
  for (const { key } of records) {
    const { keytype, context = '' } = JSON.parse(key) as { readonly keytype?: string; readonly context?: string };
    if (keytype !== 'CONTEXT' || (state.contexts.size < maxContexts && context.length <= maxContextLength)) continue;
    const limit = `Users can create up to ${maxContexts} contexts with names of up to ${maxContextLength} characters`;
    throw registryErrors.notPermitted(`${limit}; use an existing context, or ask an administrator to create this one`);
  }
}
