/**
 * The patterns of transactional ids in ListTransactions: RE2 regular expressions, as in Kafka, with the size limit of
 * subscriptions.
 */
import { compilePattern } from '@jackdaw/coordinator';
import { MessageLimitError } from '@jackdaw/protocol';

/** The pattern's size times the id's length, which is what one match can cost. The largest pattern fits ids of 250 characters. */
const maxMatchSteps = 2_500_000;

/**
 * A test for whole ids, which an empty pattern lets pass, or null when the text is no pattern. The test throws MessageLimitError
 * instead of blocking the event loop.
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
