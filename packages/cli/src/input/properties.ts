/**
 * Parses Java properties files, as given to --command-config, into a map using the broker's parser.
 */
import { parsePropertiesFile, withPlainSpaces } from '@jackdaw/client/security';
import { UsageError } from '../failure.ts';

/** Parses properties text. On a syntax error, throws a UsageError that gives the line and names the source as `what`. */
export function parseProperties(content: string, what = 'properties'): Map<string, string> {
  const parsed = parsePropertiesFile(withPlainSpaces(content));
  if (!parsed.ok) throw new UsageError(`${what}: ${parsed.error}`);
  return new Map(parsed.entries.map(({ name, value }) => [name, value]));
}
