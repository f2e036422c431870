/**
 * Pretty-prints JSON by changing only its whitespace. Parsing and serializing it would round large numbers, turn 0.0 into 0 and
 * move numeric keys to the front, and the result would be another schema.
 */
import { endOfJsonToken, jsonSyntaxBytes, skipJsonSpace } from '@jackdaw/base';

/** Returns the text unchanged if it is not valid JSON. */
export function indentedJson(text: string): string {
  if (!isJson(text)) return text;
  const bytes = jsonSyntaxBytes(text);
  let result = '';
  let level = 0;
  let previous = '';
  for (let at = skipJsonSpace(bytes, 0); at < bytes.length;) {
    const end = endOfJsonToken(bytes, at);
    const token = text.slice(at, end);
    const isFirst = previous === '{' || previous === '[';
    const isClosing = token === '}' || token === ']';
    level += Number(isFirst) - Number(isClosing);
    if (previous === ',' || isFirst !== isClosing) result += `\n${'  '.repeat(level)}`;
    result += token === ':' ? ': ' : token;
    previous = token;
    at = skipJsonSpace(bytes, end);
  }
  return result;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
