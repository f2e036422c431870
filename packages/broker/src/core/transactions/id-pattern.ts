/**
 * Matches transactional id patterns for ListTransactions. As in Kafka they are RE2 regular expressions, and they have the same
 * size limit as subscription patterns.
 */
import { compilePattern, maxStepsPerCall } from '@jackdaw/coordinator';

/** A task for the pattern scheduler. Returns the transactions whose whole id matches, or null if the pattern is invalid. */
export function* filterByIdPattern<T extends { readonly transactionalId: string }>(
  text: string,
  transactions: readonly T[],
): Generator<void, T[] | null> {
  const pattern = compilePattern(text);
  if ('error' in pattern) return null;
  const matched: T[] = [];
  const budget = { steps: 0 };
  for (const transaction of transactions) {
    const match = pattern.match(transaction.transactionalId);
    let isMatch = match(budget);
    for (; isMatch === null; isMatch = match(budget)) {
      yield;
      budget.steps = maxStepsPerCall;
    }
    if (isMatch) matched.push(transaction);
  }
  return matched;
}
