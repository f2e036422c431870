/**
 * Splits and formats JSON text without interpreting it. Parsing and serializing it would round large numbers, turn 0.0 into 0 and
 * move numeric keys to the front.
 */

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[\w.+-]+|\S/g;

/** Pretty-prints JSON by changing only its whitespace. Any other text is returned unchanged. */
export function indentedJson(text: string): string {
  let level = 0;
  const indent = (token: string, previous: string | undefined): string => {
    const isFirst = previous === '{' || previous === '[';
    const isClosing = token === '}' || token === ']';
    level += Number(isFirst) - Number(isClosing);
    if (previous === ',' || isFirst !== isClosing) return `\n${'  '.repeat(level)}`;
    return previous === ':' ? ' ' : '';
  };
  try {
    return jsonTokensOf(text)
      .map((token, i, tokens) => indent(token, tokens[i - 1]) + token)
      .join('');
  } catch {
    return text;
  }
}

/** Throws if the text is not JSON. */
export function jsonTokensOf(text: string): string[] {
  JSON.parse(text);
  return text.match(jsonToken) ?? [];
}
