/**
 * Primitives that every package may use: assertions, injected time and randomness, branded ids and small utilities. The package
 * does not depend on Node.js.
 */
export { abridged } from './abridged.ts';
export { maxOf, minOf, pushAll } from './arrays.ts';
export { assert, expectDefined, InvariantError, rethrowIfAssertion, unreachable } from './assert.ts';
export { Backoff, exponentialBackoffMs } from './backoff.ts';
export {
  ManualClock,
  maxTimerMs,
  setLongTimer,
  setRepeating,
  type Clock,
  type Scheduler,
  type Timer,
  type Timers,
} from './clock.ts';
export { canonicalDecimal, parseDecimal, type Decimal } from './decimal.ts';
export { durationMs, parseDuration } from './duration.ts';
export { asError, errorMessageOf, isErrorObject, shareAcrossCopies } from './error-message.ts';
export { dataDirectoryMode, dataFileMode } from './file-modes.ts';
export {
  maxSafeOffset,
  type BytePosition,
  type LeaderEpoch,
  type NodeId,
  type Offset,
  type RaftIndex,
  type Term,
} from './ids.ts';
export { endOfJsonScalar, endOfJsonToken, isJsonSpace, JsonByte, jsonSyntaxBytes, skipJsonSpace } from './json-tokens.ts';
export { formatAmount, scaledToMemory, type Limit, type LimitUnit } from './limits/limit.ts';
export { Limits, type LimitsOptions, type LimitUsage } from './limits/limits.ts';
export { adjustableNames, limitSections, limitTable, type AdjustableName, type PoolName } from './limits/table.ts';
export { LruMap } from './lru-map.ts';
export { lettersOf, misspellings, nearestName, nearestWithin, typoFinder } from './nearest-name.ts';
export { NumberMap, NumberSet, smallNumberBound } from './number-map.ts';
export { Prng, type Randomness } from './prng.ts';
export { buggify, setProbes, sometimes, type Probes } from './probes.ts';
export { RatePacer } from './rate-pacer.ts';
export { FairBudget, type Lease } from './resources/fair-budget.ts';
export { FairSemaphore, type Denial, type Permit, type PermitRequest } from './resources/fair-semaphore.ts';
export { Ledger, noOwner } from './resources/ledger.ts';
export { Quota } from './resources/quota.ts';
export { RoundRobinQueue } from './round-robin-queue.ts';
export { Slices } from './slices.ts';
export { floorIndex } from './sorted-search.ts';
export { partOfText, SplitMap } from './split-map.ts';
export { TurnScheduler, type EventLoop } from './turn-scheduler.ts';
export { beginWork, during, endWork, setTurnWatch, settleWork, type TurnWatch, type Work } from './turns.ts';
export { javaStringHash, utf8Decode, utf8Encode, utf8EncodeInto } from './text.ts';
export { parseTimestamp } from './timestamp.ts';
export type { ValidationError } from './validation-error.ts';
export { YoungMap, YoungSet } from './young-collections.ts';
export { reservedMemoryBytes } from './reserved-memory.ts';
