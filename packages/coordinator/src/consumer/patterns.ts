/**
 * Resolves regular expression subscriptions, and rescans when topics are created or deleted.
 *
 * The matches are written to the log, so a new coordinator has them before its first scan. Topics that the heartbeating member
 * may not describe are excluded. Because ACLs can change without notice, patterns are also rescanned every
 * `regexRefreshIntervalMs`.
 *
 * Each call does a bounded amount of matching. The broker continues between other requests, and a later heartbeat applies the
 * result, as in Kafka.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import type { ShardState } from '../shard-state.ts';
import { type ConsumerGroup, type ConsumerChange, isConsumerGroup } from './group.ts';
import { PatternMatcher, type MayRead } from './pattern-matcher.ts';
import { compilePattern } from './subscription-pattern.ts';

/** The matching budget per call, a few milliseconds for typical patterns. A single topic name may exceed it. */
const maxStepsPerCall = 200_000;

export function validatePattern(group: ConsumerGroup, pattern: string | null): GroupError | null {
  if (pattern === null || pattern === '' || group.extension.patternCount(pattern) > 0) return null;
  const compiled = compilePattern(pattern);
  if (!('error' in compiled)) return null;
  return groupError(ErrorCode.INVALID_REGULAR_EXPRESSION, `${pattern} is not a valid RE2 regular expression: ${compiled.error}`);
}

/** Updates the topics matched by the group's patterns. Returns whether they changed. */
export function updatePatternMatches(state: ShardState, change: ConsumerChange, mayRead: MayRead): boolean {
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
  const budget = { steps: maxStepsPerCall };
  for (const pattern of group.extension.subscribedPatterns()) {
    const before = group.extension.patterns.get(pattern);
    let matcher = group.extension.matchers.get(pattern);
    if (matcher === undefined) group.extension.matchers.set(pattern, (matcher = new PatternMatcher(pattern)));
    if (isOutdated || (before === undefined && matcher.isIdle)) matcher.requestScan(mayRead);
    matcher.advance(state.topics, budget);
    const topics = matcher.takeResult();
    if (topics === null) continue;
    if (before !== undefined && isSameList([...before.topics], topics)) continue;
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

/** Continues the group's pattern scans. Returns whether work remains. */
export function continueMatching(state: ShardState, groupId: string): boolean {
  const group = state.groups.get(groupId);
  if (!isConsumerGroup(group) || group.extension.matchers.size === 0) return false;
  const budget = { steps: maxStepsPerCall };
  for (const matcher of group.extension.matchers.values()) matcher.advance(state.topics, budget);
  return budget.steps <= 0;
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each, index) => each === b[index]);
}
