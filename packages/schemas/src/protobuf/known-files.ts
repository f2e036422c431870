/**
 * Google's and Confluent's .proto files, which clients have built in and never register, so the registry must provide them. This
 * package's NOTICE has their origins and licenses.
 */
import linesByName from './known-files.json' with { type: 'json' };

export const knownFiles: ReadonlyMap<string, string> = new Map(
  Object.entries(linesByName).map(([name, lines]) => [name, lines.join('\n')]),
);
