/**
 * Implements the `--filter` option of `consume`: a JavaScript expression evaluated for each record.
 *
 * The expression is the user's own code, so its separate VM context is not a sandbox and only avoids name clashes. The context
 * is created once. Records are evaluated in short time slices so that signals are handled in between, and a timeout stops
 * endless loops.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createContext, Script, type Context } from 'node:vm';
import type { ConsumedRecord } from '@jackdaw/client';
import { UsageError } from '../failure.ts';

/** The maximum evaluation time for one record. */
const timeLimitMs = 1_000;
/** The length of one time slice, during which Ctrl-C is not handled. */
const timeSliceMs = 20;

/**
 * Returns whether each record matches. The result covers as many leading records as fit into one time slice, and at least one.
 */
export type RecordFilter = (records: readonly ConsumedRecord[]) => Promise<readonly boolean[]>;

/**
 * The global key under which the evaluation loop finds its record callback. A symbol cannot clash with names in the expression.
 */
const step = Symbol.for('jackdaw.filter');

export function recordFilter(expression: string): RecordFilter {
  const variables = new Variables();
  const evaluate = evaluatorOf(expression, variables.context);
  /** An evaluation error, deferred until the records before it have been printed. */
  let failure: { readonly record: ConsumedRecord | undefined; readonly error: Error } | undefined;
  return async (records) => {
    await nextTurn();
    if (failure !== undefined && failure.record === records[0]) throw failure.error;
    const verdicts: boolean[] = [];
    const endMs = performance.now() + timeSliceMs;
    const next = (last: unknown): boolean => {
      if (last !== step) verdicts.push(Boolean(last));
      const record = records[verdicts.length];
      if (record === undefined || (verdicts.length > 0 && performance.now() > endMs)) return false;
      variables.set(record);
      return true;
    };
    try {
      evaluate(next);
    } catch (error) {
      const record = records[verdicts.length];
      failure = { record, error: explain(error, record) };
      if (verdicts.length === 0) throw failure.error;
    }
    return verdicts;
  };
}

type Next = (last: unknown) => boolean;

/** Compiles the expression into a loop that calls `next` with the previous result before each evaluation. */
function evaluatorOf(expression: string, variables: Context): (next: Next) => void {
  try {
    // Compile the expression alone first, so that syntax errors refer only to the user's code.
    void new Script(`(${expression}\n)`);
  } catch (error) {
    throw new UsageError(`--filter: ${error instanceof Error ? error.message : String(error)}`);
  }
  const key = `Symbol.for('jackdaw.filter')`;
  const program = `(($next$) => { for (let $last$ = ${key}; $next$($last$);) $last$ = (${expression}\n); })(globalThis[${key}])`;
  const script = new Script(program);
  return (next) => {
    Object.defineProperty(variables, step, { value: next, configurable: true, enumerable: false });
    script.runInContext(variables, { timeout: timeLimitMs + timeSliceMs });
  };
}

function explain(error: unknown, record: ConsumedRecord | undefined): Error {
  const location = record === undefined ? '' : ` at ${record.topic}-${record.partition} offset ${record.offset}`;
  // Errors from the other VM context are not instances of this context's Error class.
  const isError = typeof error === 'object' && error !== null && 'message' in error;
  if (isError && 'code' in error && error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') {
    return new UsageError(`--filter failed${location}: it took longer than ${timeLimitMs} ms`, 'check it for an infinite loop');
  }
  return new UsageError(`--filter failed${location}: ${isError ? String(error.message) : String(error)}`);
}

/** Holds the expression's global variables and resets them for each record, so that no state leaks between evaluations. */
class Variables {
  readonly context: Context = createContext({});
  readonly #forget: (name: string) => void;
  #names = new Set<string>();
  #value: string | null = null;

  constructor() {
    // Delete from inside the context. Deleting from outside would only clear the value of a variable that the expression
    // created.
    this.#forget = new Script('(name) => { delete globalThis[name]; }').runInContext(this.context) as (name: string) => void;
  }

  set(record: ConsumedRecord): void {
    const { context } = this;
    this.#value = textOf(record.value);
    context['topic'] = record.topic;
    context['partition'] = record.partition;
    context['offset'] = record.offset;
    context['timestamp'] = record.timestamp;
    context['key'] = textOf(record.key);
    context['value'] = this.#value;
    context['headers'] = Object.fromEntries(record.headers.map((header) => [header.key, textOf(header.value)]));
    const present = Object.keys(context);
    if (present.length === this.#names.size) return;
    for (const name of present) if (this.#names.size > 0 && !this.#names.has(name)) this.#forget(name);
    Object.defineProperty(context, 'json', { get: () => parseJson(this.#value), configurable: true, enumerable: true });
    this.#names = new Set(Object.keys(context));
  }
}

/** Parses the value as JSON. Returns null if it is not valid JSON, so that `json?.field` is undefined instead of throwing. */
function parseJson(text: string | null): unknown {
  if (text === null) return null;
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8');
}
