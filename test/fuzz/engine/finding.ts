/**
 * A finding is an input that violates an oracle, together with the error. Inputs that fail at the same location are one
 * finding.
 */
import { OracleError } from './target.ts';

export interface Finding {
  readonly target: string;
  /** Identifies where and how the input fails. Inputs that trigger the same bug have the same key. */
  readonly key: string;
  readonly message: string;
  readonly stack: string;
  readonly input: Uint8Array;
}

/** Helper modules that throw on behalf of their callers, and are therefore skipped when locating an error. */
const throwers = /^(assert|records\/record-errors)$/;
const ourFrame = /(?:packages\/([a-z]+)\/dist\/src|dist\/test\/fuzz)\/([\w./-]+)\.js:(\d+)/;

export function findingOf(target: string, input: Uint8Array, error: unknown): Finding {
  const isError = error instanceof Error;
  const message = isError ? error.message : String(error);
  const stack = isError ? (error.stack ?? message) : message;
  return { target, key: `${target}: ${keyOf(error, message, stack)}`, message, stack, input };
}

/**
 * Returns the deduplication key. Oracle errors are identified by their message without numbers, and other errors by their
 * location.
 */
function keyOf(error: unknown, message: string, stack: string): string {
  const pattern = message.replaceAll(/\d+/g, '#').slice(0, 60);
  if (error instanceof OracleError) return pattern;
  const frame = stack
    .split('\n')
    .map((line) => ourFrame.exec(line))
    .find((match) => match !== null && !throwers.test(match[2] ?? ''));
  const name = error instanceof Error ? error.constructor.name : typeof error;
  return frame === undefined || frame === null
    ? `${name} ${pattern}`
    : `${name} in ${frame[1] ?? 'fuzz'}/${frame[2]}:${frame[3]}`;
}
