/**
 * Recognizes valid filters that probably do not mean what the user intended. For example, the field condition `country==DE`
 * searches for the text `=DE`. Such a filter is still applied as written, because such data can exist. The CLI and the console
 * show the warnings.
 */
import { timestampUnitWarning } from './old-timestamps.ts';

export interface FilterTexts {
  readonly contains?: string | undefined;
  readonly where?: string | undefined;
  readonly match?: string | undefined;
}

/**
 * Returns the warnings for a set of filters. `expressionName` is how the messages refer to the expression filter, such as
 * `--match`.
 */
export function filterWarnings({ contains = '', where = '', match = '' }: FilterTexts, expressionName: string): string[] {
  return [
    containsWarning(contains, expressionName),
    whereWarning(where, expressionName),
    timeWarning(match),
    upperCaseWarning(match),
  ].filter((warning) => warning !== null);
}

function containsWarning(text: string, expressionName: string): string | null {
  if (!/^(?:json\.|headers[.[]|key\b|value\b)[^\s=!<>]{0,200} ?(?:[=!]=|[<>]=? )/.test(text)) return null;
  return `${text} is searched for as text; for a condition, use ${expressionName}`;
}

function whereWarning(condition: string, expressionName: string): string | null {
  const at = condition.indexOf('=');
  if (at <= 0) return null;
  const [path, text] = [condition.slice(0, at).trim(), condition.slice(at + 1).trim()];
  const meaning = `${condition} searches the field ${JSON.stringify(path)} for the text ${JSON.stringify(text)}`;
  if (/(?:&&|\|\|| and | or ) ?[\w.]{1,200} ?[=!<>]/i.test(text))
    return `${meaning}; to combine conditions, use ${expressionName}, as in json.country == "DE" && json.amount > 100`;
  const intendedPath = unquoted(path)
    .replace(/^(?:json|\$)?\./, '')
    .replaceAll(/\[(\d+)\]/g, '.$1')
    .replace(/^\./, '');
  const operand = text.replace(/^={1,2}(?=[^=])/, '').trim();
  const intendedText = unquoted(operand);
  if (intendedPath === path && intendedText === text) return null;
  const isLiteral = /^(?:-?\d+(?:\.\d+)?|true|false|null)$/.test(operand);
  const field = `json${intendedPath.split('.').map(selectorOf).join('')}`;
  const expression = `${field} == ${isLiteral ? operand : JSON.stringify(intendedText)}`;
  return `${meaning}; you probably mean ${intendedPath}=${intendedText}, or with ${expressionName}: ${expression}`;
}

function unquoted(text: string): string {
  return /^(["'])(.*)\1$/s.exec(text)?.[2] ?? text;
}

function selectorOf(name: string): string {
  if (/^\d+$/.test(name)) return `[${name}]`;
  return /^[a-z_]\w*$/i.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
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
