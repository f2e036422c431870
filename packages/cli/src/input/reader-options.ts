/**
 * Determines how `produce` parses lines, from its own flags and kafka-console-producer's --reader-property settings.
 */
import { UsageError } from '../failure.ts';
import { schemaProperties } from '../schema/schema-encoder.ts';
import { parsePairs } from './quantities.ts';
import { unescapeText, unescapeValues, type LineFormat } from './record-reader.ts';
import { unknownNames } from './suggest.ts';

interface ReaderArgs {
  readonly 'reader-property': string[] | undefined;
  readonly 'key-separator': string | undefined;
  readonly format: string | undefined;
  readonly 'null-marker': string | undefined;
}

const separatorProperties = ['key.separator', 'headers.delimiter', 'headers.separator', 'headers.key.separator'];

/** The property names that {@link lineFormatOf} reads. */
export const lineProperties = ['parse.key', 'parse.headers', 'ignore.error', 'null.marker', ...separatorProperties];

export interface ReaderOptions extends LineFormat {
  readonly warnings: readonly string[];
  readonly properties: ReadonlyMap<string, string>;
}

export function readerOptions(args: ReaderArgs): ReaderOptions {
  const properties = parsePairs(args['reader-property'] ?? [], '--reader-property');
  const warnings = unknownNames(properties.keys(), [...lineProperties, ...schemaProperties], '--reader-property');
  const line = lineFormatOf(unescapeValues(properties, separatorProperties));
  const separator = args['key-separator'] ?? line.keySeparator;
  return {
    ...line,
    keySeparator: separator === undefined ? undefined : unescapeText(separator),
    format: args.format,
    nullMarker: args['null-marker'] ?? line.nullMarker,
    warnings,
    properties,
  };
}

/** Reads the properties of kafka-console-producer's line reader. */
export function lineFormatOf(properties: ReadonlyMap<string, string>): LineFormat {
  const isOn = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === 'true';
  const headers = {
    delimiter: properties.get('headers.delimiter') ?? '\t',
    separator: properties.get('headers.separator') ?? ',',
    keySeparator: properties.get('headers.key.separator') ?? ':',
  };
  if (new Set(Object.values(headers)).size < 3) throw new UsageError('--reader-property: the separators of headers must differ');
  return {
    keySeparator: isOn('parse.key') ? (properties.get('key.separator') ?? '\t') : undefined,
    nullMarker: properties.get('null.marker'),
    headers: isOn('parse.headers') ? headers : undefined,
    ignoresErrors: isOn('ignore.error'),
  };
}
