/**
 * Matches transactional id patterns for ListTransactions. As in Kafka they are RE2 regular expressions, and they have the same
 * size limit as subscription patterns.
 */
import { compilePattern, maxStepsPerCall } from '@jackdaw/coordinator';
import { MessageLimitError } from '@jackdaw/protocol';

/**
 * The limit on a match's cost, which is the pattern's size times the id's length. The largest pattern allows 250-character ids.
 */
const maxMatchSteps = 2_500_000;

/**
 * A task for the pattern scheduler. Returns the transactions whose whole id matches, or null if the pattern is invalid. Throws
 * MessageLimitError if an id is too long for the pattern.
 */
export function* filterByIdPattern<T extends { readonly transactionalId: string }>(
  text: string,
  transactions: readonly T[],
): Generator<void, T[] | null> {
  const pattern = compilePattern(text);
  if ('error' in pattern) return null;
  const matched: T[] = [];
  const budget = { steps: 0 };
  for (const transaction of transactions) {
    const id = transaction.transactionalId;
    if (pattern.size * id.length > maxMatchSteps) {
      throw new MessageLimitError(`a pattern of size ${pattern.size} is too large for an id of ${id.length} characters`);
    }
    const match = pattern.match(id);
    let isMatch = match(budget);
    for (; isMatch === null; isMatch = match(budget)) {
      yield;
      budget.steps = maxStepsPerCall;
    }
    if (isMatch) matched.push(transaction);
  }
  return matched;
}
