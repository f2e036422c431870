/** Reads query parameters that have a fixed set of values. */
import { restCodes, RestError } from './rest-error.ts';

export type IsolationLevel = 'read_uncommitted' | 'read_committed';

export function isolationIn(query: URLSearchParams): IsolationLevel {
  return oneOf(query, 'isolation', ['read_committed', 'read_uncommitted']);
}

/** The first choice is the default. */
export function oneOf<Choice extends string>(query: URLSearchParams, name: string, choices: readonly Choice[]): Choice {
  const text = query.get(name) ?? choices[0];
  const choice = choices.find((one) => one === text);
  if (choice !== undefined) return choice;
  throw new RestError(restCodes.badRequest, `invalid ${name}=${(text ?? '').slice(0, 40)}; use ${choices.join(' or ')}`);
}
