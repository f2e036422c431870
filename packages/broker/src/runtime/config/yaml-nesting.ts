/**
 * Estimates a YAML text's nesting depth before `yaml-file.ts` parses it. The parser is recursive, so a few kilobytes of `- - -
 * - …` would overflow the stack and crash the process.
 *
 * The estimate is an upper bound, because brackets in quotes and comments count too. Config keys have at most nine parts.
 */

/** Limits on nesting by indentation, by repeated `- ` on one line, and by brackets. Real configurations stay far below them. */
const maxLevels = 32;
const maxIndicators = 8;
const maxBrackets = 64;

const lineStart = /^( *)((?:[-?:][ \t]+)*)/;

/** Returns the first line (1-based) that is nested too deeply, or null. */
export function tooDeepLine(text: string): number | null {
  /** The indentation of each enclosing line. */
  const levels: number[] = [];
  let brackets = 0;
  for (const [index, line] of text.split(/\r\n|\n|\r/).entries()) {
    const match = lineStart.exec(line);
    const indentation = match?.[1]?.length ?? 0;
    if (line.length > indentation) {
      while ((levels.at(-1) ?? -1) >= indentation) levels.pop();
      levels.push(indentation);
    }
    const indicators = (match?.[2] ?? '').replaceAll(/\s/g, '').length;
    brackets = deepest(line, brackets);
    if (levels.length > maxLevels || indicators > maxIndicators || brackets > maxBrackets) return index + 1;
  }
  return null;
}

/** Returns the number of open brackets at the end of the line, or stops as soon as it exceeds the limit. */
function deepest(line: string, open: number): number {
  for (let at = 0; at < line.length && open <= maxBrackets; at++) {
    const character = line[at];
    if (character === '[' || character === '{') open++;
    else if ((character === ']' || character === '}') && open > 0) open--;
  }
  return open;
}
