/**
 * Matches transactional id patterns for ListTransactions. As in Kafka they are RE2 regular expressions, and they have the same
 * size limit as subscription patterns.
 */
import { compilePattern } from '@jackdaw/coordinator';
import { MessageLimitError } from '@jackdaw/protocol';

/**
 * The limit on a match's cost, which is the pattern's size times the id's length. The largest pattern allows 250-character ids.
 */
const maxMatchSteps = 2_500_000;

/**
 * Returns a predicate that matches whole ids, or null if the pattern is invalid. An empty pattern matches everything. The
 * predicate throws MessageLimitError instead of blocking the event loop.
 */
export function idPattern(text: string): ((transactionalId: string) => boolean) | null {
  if (text === '') return () => true;
  const pattern = compilePattern(text);
  if ('error' in pattern) return null;
  return (id) => {
    if (pattern.size * id.length <= maxMatchSteps) return pattern.matches(id);
    throw new MessageLimitError(`a pattern of size ${pattern.size} is too large for an id of ${id.length} characters`);
  };
}
