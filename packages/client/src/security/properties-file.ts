/**
 * Parses the java.util.Properties format, including line continuations, escapes and all three separators, so that Kafka's
 * configuration files mean the same here. The exception is a Windows path such as `C:\kafka\logs`, which keeps its backslashes.
 */
import { Properties } from 'properties-file/parser';
import { unescapeContent } from 'properties-file/unescape';
import { encodingProblem } from './text-file.ts';

export interface PropertyEntry {
  readonly name: string;
  readonly value: string;
  /** The line on which the entry starts, counted from 1. */
  readonly line: number;
}

export type ParsedFile =
  | { readonly ok: true; readonly entries: PropertyEntry[] }
  | { readonly ok: false; readonly error: string };

/**
 * Stands in for `\u` while the library splits the file. The library would reject the path `C:\users`, and its error names no
 * line. Decoded text never has an unpaired surrogate, so the replacement can be undone.
 */
const hiddenEscape = '\\\udc00';

export function parsePropertiesFile(text: string): ParsedFile {
  const entries: PropertyEntry[] = [];
  for (const property of new Properties(text.replaceAll('\\u', hiddenEscape)).getProperties()) {
    const { startingLineNumber: line, endingLineNumber, rawLines } = property;
    const problem = encodingProblem(rawLines.join('\n'), line);
    if (problem !== null) return { ok: false, error: problem };
    const name = property.escapedKey.replaceAll(hiddenEscape, '\\u');
    if (foreignName.test(name)) return { ok: false, error: `line ${line} ${notASetting}` };
    const value = property.escapedValue.replaceAll(hiddenEscape, '\\u');
    const windowsPath = windowsPathIn(value);
    // A path that ends in a backslash has swallowed the next line.
    if (windowsPath !== null && (endingLineNumber > line || !pathKey.test(name))) {
      const hint = `write ${windowsPath.replaceAll('\\', '/')}`;
      return { ok: false, error: `line ${line}: a backslash starts an escape sequence, and is not a path separator; ${hint}` };
    }
    const unescapedName = unescape(name);
    const unescapedValue = windowsPath === null ? unescape(value) : value;
    if (unescapedName === null || unescapedValue === null) {
      return { ok: false, error: `line ${line}: ${brokenEscape}` };
    }
    entries.push({ name: unescapedName, value: unescapedValue, line });
  }
  return { ok: true, entries };
}

export type ParsedValue = { readonly ok: true; readonly value: string } | { readonly ok: false; readonly error: string };

/**
 * Parses a single value, such as an environment variable that Kafka's image would write to a properties file. It joins
 * continued lines and resolves escapes. Other line breaks are kept, because certificates contain them.
 */
export function parsePropertyValue(text: string): ParsedValue {
  const joined = joinedLines(text);
  // A Windows path such as C:\data was not written with properties-file escapes, so take it literally instead of unescaping it.
  if (windowsPathIn(joined) !== null) return { ok: true, value: joined };
  const value = unescape(joined.replaceAll(/^[ \t\f]+|(?<![\r\n])[\r\n]+$/g, ''));
  return value === null ? { ok: false, error: brokenEscape } : { ok: true, value };
}

/** Removes each escaped line break, together with the next line's leading whitespace. */
export function joinedLines(text: string): string {
  return text.replace(/\\(?:(?:\r\n|\n|\r)[ \t\f]*|[^])/g, (escape) => (/^\\[\r\n]/.test(escape) ? '' : escape));
}

/**
 * Replaces non-breaking spaces around keys, which appear in text copied from web pages. Values are left unchanged, because a
 * password may contain one.
 */
export function withPlainSpaces(text: string): string {
  const upToValue = /^[^\S\r\n]*[\w.-]*[^\S\r\n]*[:=]?[^\S\r\n]*/gm;
  return text.replaceAll(upToValue, (start) => start.replaceAll(/[^\S\t]/g, ' '));
}

const pathKey = /\.(?:dirs?|file|location|path)$/;

/** No setting has such a name. It results from appending ASCII lines to a file in UTF-16, and those lines must not be ignored. */
const foreignName = /^[^\p{ASCII}\s]{2}/u;
const notASetting = 'is not a setting; if lines were appended to a file in UTF-16, save the file as UTF-8 and add them again';

const brokenEscape = '\\u must be followed by four hexadecimal digits';

/** Finds an unescaped Windows path such as `C:\data`, which unescaping would silently turn into `C:data`. */
function windowsPathIn(value: string): string | null {
  return /(?:^|,\s*)([A-Za-z]:(?:\\[^\\,]+)+)/.exec(value)?.[1] ?? null;
}

/** Returns null if an escape is malformed. */
function unescape(text: string): string | null {
  try {
    return unescapeContent(text);
  } catch {
    return null;
  }
}
