/** Validates the arguments of the public API. JavaScript callers get no help from the compiler, so nothing is taken on trust. */
import { inspect } from 'node:util';

/** Kafka's limit of 249 characters, less the longest suffix that a queue's topics add. */
const maxNameLength = 240;

export function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxStringLength: 100, breakLength: Infinity });
}

export function checkQueueName(name: unknown): void {
  if (typeof name === 'string' && /^[\w.-]+$/.test(name) && name.length <= maxNameLength && !/^\.\.?$/.test(name)) return;
  throw new TypeError(`The queue name is ${shown(name)}. Use 1 to ${maxNameLength} letters, digits, '.', '_' or '-'.`);
}

/** Rejects unknown options, so that a misspelled or unsupported one is never ignored. */
export function checkOptionNames(options: unknown, owner: string, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new TypeError(`The options of ${owner} must be an object, not ${shown(options)}.`);
  }
  for (const name of Object.keys(options)) {
    if (!known.includes(name)) throw new TypeError(`${owner} has no option ${shown(name)}. Its options are ${known.join(', ')}.`);
  }
}

export function checkSignal(signal: unknown): void {
  if (signal === undefined || (typeof signal === 'object' && signal !== null && 'throwIfAborted' in signal)) return;
  throw new TypeError(`signal must be an AbortSignal, not ${shown(signal)}.`);
}

export function checkFunction(value: unknown, name: string): void {
  if (typeof value !== 'function') throw new TypeError(`${name} must be a function, not ${shown(value)}.`);
}
