/**
 * Recognizes valid filters that probably do not mean what the user intended. For example, `json.country == "DE"` may have
 * been given as the text to search for. Such a filter is still applied as written, because such data can exist. The CLI and the
 * console show the warnings.
 */
import { timestampUnitWarning } from './old-timestamps.ts';

export interface FilterTexts {
  readonly contains?: string | undefined;
  readonly match?: string | undefined;
}

/**
 * Returns the warnings for a set of filters. `expressionName` is how the messages refer to the expression filter, such as
 * `--match`.
 */
export function filterWarnings({ contains = '', match = '' }: FilterTexts, expressionName: string): string[] {
  return [containsWarning(contains, expressionName), timeWarning(match), upperCaseWarning(match)].filter(
    (warning) => warning !== null,
  );
}

function containsWarning(text: string, expressionName: string): string | null {
  if (!/^(?:json\.|headers[.[]|key\b|value\b)[^\s=!<>]{0,200} ?(?:[=!]=|[<>]=? )/.test(text)) return null;
  return `${text} is searched for as text; for a condition, use ${expressionName}`;
}

function timeWarning(expression: string): string | null {
  const number = /(?<![\w."'])timestamp ?[<>=!]=? ?(\d+)/.exec(expression)?.[1];
  const warning = number === undefined ? null : timestampUnitWarning(Number(number));
  return warning?.replace(/\d{4}-\d\d-\d\d$/, 'time("$&")') ?? null;
}

function upperCaseWarning(expression: string): string | null {
  const text = /\.lowerAscii\(\)(?: ?[=!]= ?|\.\w{1,10}\()["']([^"'\\]{0,200})["']/.exec(expression)?.[1] ?? '';
  const lower = text.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  return lower === text ? null : `the result of lowerAscii() never has the capitals of "${text}"; write "${lower}"`;
}
