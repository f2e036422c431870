/**
 * Parses form fields with the CLI's parsers. Each function throws an error that names the field, which the form then shows.
 */
import { parseHeader, parseInteger, type IntegerRange } from '@jackdaw/base/notation';

export type Encoding = 'text' | 'base64' | 'hex';

const maxInt32 = 2 ** 31 - 1;

export function readInteger(label: string, text: string, range: IntegerRange = { min: 1, max: maxInt32 }): number {
  return valid(label, parseInteger(text.trim(), range));
}

/** Reads ids that are separated by commas or spaces. */
export function readIds(label: string, text: string): number[] {
  return text
    .split(/[\s,]+/)
    .filter((token) => token !== '')
    .map((token) => readInteger(label, token, { min: 0, max: maxInt32 }));
}

/** Reads one `name: value` or `name=value` per line. */
export function readHeaders(text: string): { key: string; value: string }[] {
  return linesOf(text).map((line) => {
    const { key, value } = valid('Headers', parseHeader(line));
    return { key: key.trim(), value: value.trim() };
  });
}

/** Reads one `key=value` per line. */
export function readConfigs(text: string): Record<string, string> {
  return Object.fromEntries(
    linesOf(text).map((line) => {
      const [key = '', value] = line.split(/=(.*)/s);
      if (value === undefined) throw new Error(`Configuration: "${line}" is not key=value`);
      return [key.trim(), value.trim()];
    }),
  );
}

/** Converts a record's key, value or header value to the API's format. Binary input may contain spaces and line breaks. */
export function readData(label: string, text: string, encoding: Encoding): { text: string } | { base64: string } {
  if (encoding === 'text') return { text };
  const digits = text.replaceAll(/\s/g, '');
  if (encoding === 'hex') {
    if (/[^\da-f]/i.test(digits) || digits.length % 2 !== 0) throw new Error(`${label}: use pairs of hex digits, such as 00 ff`);
    return { base64: btoa(digits.replaceAll(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)))) };
  }
  try {
    return { base64: btoa(atob(digits)) };
  } catch {
    throw new Error(`${label}: use Base64, such as AP8=`);
  }
}

function linesOf(text: string): string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

function valid<Value>(label: string, result: Value | string): Value {
  if (typeof result === 'string') throw new Error(`${label}: ${result}`);
  return result;
}
