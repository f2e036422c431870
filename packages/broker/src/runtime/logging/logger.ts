/**
 * Creates a broker's pino logger, which writes one JSON object per line, or human-readable lines on a terminal. No logger is
 * global, because several brokers may run in one process. Pretty-printing runs in-process, because a worker thread would
 * outlive its broker.
 *
 * Client-supplied text is truncated and its control characters are escaped, so that a client id can neither forge a line nor
 * control a terminal. Messages are constants, and variable data goes into fields.
 */

import pino from 'pino';
import pretty from 'pino-pretty';
import type { LogFormat, LogLevel } from '../config/broker-config.ts';
import { standardOutput } from './standard-streams.ts';

export type Logger = pino.Logger;

/** String fields are truncated to this many characters. */
export const maxLoggedLength = 256;
/** Stack traces are mostly trusted text, so they get a higher limit. */
const maxStackLength = 8192;

export interface LoggerOptions {
  /** Null for the supervisor of `server start --brokers`, which is not a node. */
  readonly nodeId: number | null;
  /** Set for a supervised broker, which shares its output with others and may not know its node id yet. */
  readonly instance?: number;
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Receives complete lines. Defaults to standard output. */
  readonly destination?: { write(line: string): unknown };
  /** Whether the destination is a terminal; by default whether standard output is. */
  readonly isTerminal?: boolean;
}

/** Fields that are redacted, at the top level or nested one level deep. */
const secretFields = ['password', 'secret', 'token', 'credentials', 'saslAuthBytes', 'authBytes'];

export function createLogger(options: LoggerOptions): Logger {
  const { destination, isTerminal = destination === undefined && process.stdout.isTTY === true } = options;
  if (destination === undefined) {
    const output = standardOutput();
    output.describeGap = gapDescriber({ ...options, isTerminal });
    return createLogger({ ...options, isTerminal, destination: output });
  }
  const isPretty = options.format === 'pretty' || (options.format === 'auto' && isTerminal);
  return pino(
    {
      level: options.level,
      base: options.nodeId === null ? { process: 'supervisor' } : { nodeId: options.nodeId, instance: options.instance },
      timestamp: pino.stdTimeFunctions.isoTime,
      redact: { paths: secretFields.flatMap((field) => [field, `*.${field}`]), censor: '[hidden]' },
      formatters: { level: (label) => ({ level: label }), log: cutFields },
      serializers: { err: serializeError },
    },
    isPretty ? prettyDestination(destination, isTerminal) : destination,
  );
}

/** Returns a function that formats the warning about dropped lines like any other line, whatever the log level. */
function gapDescriber(options: LoggerOptions): (count: number) => string {
  let line = '';
  let logger: Logger | undefined;
  return (count) => {
    logger ??= createLogger({ ...options, level: 'warn', destination: { write: (text) => (line = text) } });
    logger.warn({ droppedLines: count }, `dropped ${count} log lines, because standard output was not writable`);
    return line;
  };
}

/** Sanitizes client-supplied text for a log line or an error message, by truncating it and escaping control characters. */
export function clientText(text: string, maxLength = maxLoggedLength): string {
  return escapeControls(text.length > maxLength ? `${text.slice(0, maxLength)}…` : text);
}

function cutFields(fields: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, typeof value === 'string' ? clientText(value) : value]),
  );
}

function serializeError(error: unknown): Record<string, unknown> {
  if (!(error instanceof Error)) return { message: clientText(String(error)) };
  const { code } = error as Error & { code?: unknown };
  return {
    type: error.name,
    message: clientText(error.message),
    ...(typeof code === 'string' || typeof code === 'number' ? { code: clientText(String(code)) } : {}),
    stack: stackOf(error),
    ...(error.cause === undefined ? {} : { cause: causeText(error.cause) }),
  };
}

/** Returns only the stack frames. The first lines repeat the message, which may contain client-supplied text. */
function stackOf(error: Error): string {
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line));
  return frames.join('\n').slice(0, maxStackLength);
}

/** Describes the direct cause of an error, typically the underlying I/O error. */
function causeText(cause: unknown): string {
  return clientText(cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause));
}

/** Pretty-prints each JSON line, removing any escape sequence that a client could have injected. */
function prettyDestination(destination: { write(line: string): unknown }, colorize: boolean): { write(line: string): void } {
  const format = pretty.prettyFactory({ colorize, translateTime: 'SYS:HH:MM:ss.l', ignore: 'pid,hostname', singleLine: true });
  return {
    write: (line) => {
      const record: unknown = JSON.parse(line, (name, value: unknown) => {
        if (typeof value !== 'string') return value;
        // Preserve the line breaks between stack frames.
        return name === 'stack' ? value.split('\n').map(escapeControls).join('\n') : escapeControls(value);
      });
      destination.write(format(record));
    },
  };
}

/**
 * Escapes control characters, line separators, and invisible formatting characters such as direction overrides. It keeps the two
 * joiners that some scripts and emojis need.
 */
function escapeControls(text: string): string {
  return text.replace(/(?!\u200c|\u200d)[\p{Cc}\p{Cf}\u2028\u2029]/gu, (character) => {
    if (character === '\n') return '\\n';
    if (character === '\t') return '\\t';
    const hex = (character.codePointAt(0) ?? 0).toString(16);
    if (hex.length <= 2) return `\\x${hex.padStart(2, '0')}`;
    return hex.length <= 4 ? `\\u${hex.padStart(4, '0')}` : `\\u{${hex}}`;
  });
}
