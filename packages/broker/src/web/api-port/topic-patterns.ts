/**
 * Compiles and matches the `topic_pattern` of the gateway's consumers in the broker's pattern scheduler.
 */
import { compilePattern, maxStepsPerCall, PatternMatcher } from '@jackdaw/coordinator';
import type { TopicPattern } from '@jackdaw/gateway';
import { unavailable } from '@jackdaw/http';
import { tooManyPatternsMessage, type PatternScheduler } from '../../runtime/time/pattern-scheduler.ts';

export interface TopicPatternContext {
  readonly patterns: PatternScheduler;
  readonly owner: string;
  readonly topicNames: () => string[];
}

export async function compileTopicPattern(
  text: string,
  { patterns, owner, topicNames }: TopicPatternContext,
): Promise<TopicPattern | { readonly error: string }> {
  const compiled = await patterns.run({ next: () => ({ done: true, value: compilePattern(text) }) }, { owner });
  if (compiled.kind !== 'done') throw unavailable(tooManyPatternsMessage);
  if ('error' in compiled.value) return compiled.value;
  // The matcher keeps its results, so a later scan matches only new topics, and a cancelled one loses no work.
  const matcher = new PatternMatcher(text, compiled.value);
  function* scan(isAllowed: (topic: string) => boolean): Generator<void, string[]> {
    matcher.requestScan(isAllowed);
    for (;;) {
      const budget = { steps: maxStepsPerCall };
      matcher.advance({ topicNames }, budget);
      if (budget.steps > 0) return matcher.takeResult() ?? [];
      yield;
    }
  }
  return {
    async matchingTopics(isAllowed, isCancelled) {
      const outcome = await patterns.run(scan(isAllowed), { owner, isCancelled });
      if (outcome.kind === 'rejected') throw unavailable(tooManyPatternsMessage);
      return outcome.kind === 'done' ? outcome.value : null;
    },
  };
}
