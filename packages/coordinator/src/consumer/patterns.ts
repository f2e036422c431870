/**
 * Resolves regular expression subscriptions, and rescans when topics are created or deleted.
 *
 * The matches are written to the log, so a new coordinator has them before its first scan. Topics that the heartbeating member
 * may not describe are excluded. Because ACLs can change without notice, patterns are also rescanned every
 * `regexRefreshIntervalMs`.
 *
 * Each call does a bounded amount of matching. The broker continues in its pattern scheduler, and a later heartbeat applies the
 * result, as in Kafka.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import { GroupLimitError } from '../modern/change.ts';
import { entryBytes, reserve } from '../modern/reservation.ts';
import type { ShardState } from '../shard-state.ts';
import { memoryFullError } from '../state-memory.ts';
import type { TryGrow } from '../types.ts';
import { type ConsumerGroup, type ConsumerChange, isConsumerGroup } from './group.ts';
import { maxStepsPerCall, PatternMatcher, type MayRead } from './pattern-matcher.ts';
import { compilePattern } from './subscription-pattern.ts';

export interface MatchingParams {
  readonly mayRead: MayRead;
  /** If true, the heartbeat matches no topics itself, and the broker does that later. See `RequestContext.defersMatching`. */
  readonly defersMatching: boolean;
  readonly tryGrow: TryGrow | undefined;
}

/** Whether a heartbeat with this pattern has to compile it. */
export function isNewPattern(state: ShardState, groupId: string, pattern: string): boolean {
  const group = state.groups.get(groupId);
  return pattern !== '' && (!isConsumerGroup(group) || group.extension.patternCount(pattern) === 0);
}

export function validatePattern(group: ConsumerGroup, pattern: string | null): GroupError | null {
  if (pattern === null || pattern === '' || group.extension.patternCount(pattern) > 0) return null;
  const compiled = compilePattern(pattern);
  if (!('error' in compiled)) return null;
  return groupError(ErrorCode.INVALID_REGULAR_EXPRESSION, `${pattern} is not a valid RE2 regular expression: ${compiled.error}`);
}

/** Updates the topics matched by the group's patterns. Returns whether they changed. */
export function updatePatternMatches(
  state: ShardState,
  change: ConsumerChange,
  { mayRead, defersMatching, tryGrow }: MatchingParams,
): boolean {
  const { group } = change;
  let isChanged = false;
  for (const pattern of [...group.extension.patterns.keys()]) {
    if (group.extension.patternCount(pattern) > 0) continue;
    change.apply({ kind: 'pattern', pattern, value: null });
    isChanged = true;
  }
  const isOutdated = isScanDue(state, group);
  for (const pattern of group.extension.matchers.keys())
    if (group.extension.patternCount(pattern) === 0) group.extension.matchers.delete(pattern);
  const budget = { steps: defersMatching ? 0 : maxStepsPerCall };
  let topicCount: number | undefined;
  for (const pattern of group.extension.subscribedPatterns()) {
    const before = group.extension.patterns.get(pattern);
    let matcher = group.extension.matchers.get(pattern);
    if (matcher === undefined) group.extension.matchers.set(pattern, (matcher = new PatternMatcher(pattern)));
    if (isOutdated || (before === undefined && matcher.isIdle)) {
      const error = matcher.tryReserve((topicCount ??= [...state.topics.topicNames()].length), tryGrow);
      if (error === null) matcher.requestScan(mayRead);
      // Without memory for the scan, fail only if the pattern has never been matched. A rescan is just skipped, so that creating
      // an unrelated topic cannot fail a running consumer.
      else if (before === undefined) throw new GroupLimitError(error, memoryFullError);
    }
    matcher.advance(state.topics, budget);
    const topics = matcher.takeResult();
    if (topics === null) continue;
    if (before !== undefined && isSameList([...before.topics], topics)) continue;
    reserve(tryGrow, entryBytes * (topics.length - (before?.topics.size ?? 0)));
    const value = { topics: new Set(topics), version: state.topics.version, timestampMs: state.wallMs };
    change.apply({ kind: 'pattern', pattern, value });
    isChanged = true;
  }
  if (isOutdated) group.extension.patternsSeen = { version: state.topics.version, atMs: state.deadlines.nowMs };
  return isChanged;
}

function isScanDue({ topics, deadlines, consumerConfigOf }: ShardState, { groupId, extension }: ConsumerGroup): boolean {
  const { patternsSeen } = extension;
  if (patternsSeen === null || patternsSeen.version !== topics.version) return true;
  return deadlines.nowMs >= patternsSeen.atMs + consumerConfigOf(groupId).regexRefreshIntervalMs;
}

/** Whether the group has a scan that {@link continueMatching} would work on. */
export function isMatching(state: ShardState, groupId: string): boolean {
  return busyMatchers(state, groupId).next().done !== true;
}

/** Continues the group's pattern scans. Returns whether work remains. */
export function continueMatching(state: ShardState, groupId: string): boolean {
  const budget = { steps: maxStepsPerCall };
  for (const matcher of busyMatchers(state, groupId)) {
    matcher.advance(state.topics, budget);
    if (budget.steps <= 0) return true;
  }
  return false;
}

/** Yields the group's matchers that are still scanning, except for patterns that no member subscribes to any longer. */
function* busyMatchers(state: ShardState, groupId: string): Generator<PatternMatcher, void> {
  const group = state.groups.get(groupId);
  if (!isConsumerGroup(group)) return;
  for (const [pattern, matcher] of group.extension.matchers) {
    if (matcher.isScanning && group.extension.patternCount(pattern) > 0) yield matcher;
  }
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each, index) => each === b[index]);
}
