/**
 * Reads JSON token by token. The result of `JSON.parse` would not show what is stored: it rounds long numbers, turns
 * 19.90 into 19.9 and moves numeric keys to the front.
 */
import { jsonTokensOf } from '@jackdaw/base/json-text';

/** A number as it was written. */
export interface NumberText {
  readonly digits: string;
}

/** Objects are maps, which keep their order and can have the key `__proto__`. */
export type Json = string | boolean | null | NumberText | readonly Json[] | ReadonlyMap<string, Json>;

/** Returns undefined if the text is not JSON, or is nested too deeply to show. */
export function parseJsonTree(text: string): Json | undefined {
  try {
    const tokens = jsonTokensOf(text).filter((token) => token !== ',' && token !== ':');
    return readValue(tokens.reverse());
  } catch {
    return undefined;
  }
}

/** Parses the next JSON value and removes its tokens from `stack`, which holds the tokens in reverse order. */
function readValue(stack: string[]): Json {
  const token = stack.pop() ?? '';
  if (/^[-\d]/.test(token)) return { digits: token };
  if (token !== '[' && token !== '{') return JSON.parse(token) as string | boolean | null;
  const value: Json[] | Map<string, Json> = token === '[' ? [] : new Map();
  while (stack.at(-1) !== ']' && stack.at(-1) !== '}') {
    if (Array.isArray(value)) value.push(readValue(stack));
    else value.set(readValue(stack) as string, readValue(stack));
  }
  stack.pop();
  return value;
}
