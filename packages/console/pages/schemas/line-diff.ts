/**
 * A line-by-line diff based on the longest common subsequence.
 */
export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed';
  readonly text: string;
}

/** The maximum size of the LCS table. For larger inputs, all lines between the first and last difference count as changed. */
const maxCells = 4_000_000;

export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const [old, now] = [before.split('\n'), after.split('\n')];
  let start = 0;
  while (start < old.length && start < now.length && old[start] === now[start]) start++;
  let end = 0;
  while (end < old.length - start && end < now.length - start && old.at(-1 - end) === now.at(-1 - end)) end++;
  const same = (text: string): DiffLine => ({ kind: 'same', text });
  return [
    ...now.slice(0, start).map(same),
    ...changed(old.slice(start, old.length - end), now.slice(start, now.length - end)),
    ...now.slice(now.length - end).map(same),
  ];
}

/** The number of unchanged lines that are shown on each side of a change. */
const contextLines = 5;

/**
 * Replaces each run of lines that are far from every change with its length. Short runs are kept, and so is a text without
 * changes.
 */
export function foldUnchanged(lines: readonly DiffLine[]): readonly (DiffLine | number)[] {
  const folded: (DiffLine | number)[][] = [];
  let start = 0;
  for (let end = 0; end <= lines.length; end++) {
    if (lines[end]?.kind === 'same') continue;
    const from = start === 0 ? 0 : start + contextLines;
    const to = end === lines.length ? end : end - contextLines;
    const isFolded = to - from > contextLines && to - from < lines.length;
    folded.push(isFolded ? [...lines.slice(start, from), to - from, ...lines.slice(to, end + 1)] : lines.slice(start, end + 1));
    start = end + 1;
  }
  return folded.flat();
}

function changed(old: readonly string[], now: readonly string[]): DiffLine[] {
  const width = now.length + 1;
  const isTooLong = (old.length + 1) * width > maxCells;
  // For each pair of positions, the length of the longest common subsequence of the remaining lines.
  const common = new Uint32Array(isTooLong ? 0 : (old.length + 1) * width);
  const at = (i: number, j: number): number => common[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0 && !isTooLong; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      common[i * width + j] = old[i] === now[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const lines: DiffLine[] = [];
  let [i, j] = [0, 0];
  while (i < old.length || j < now.length) {
    const [was, is] = [old[i], now[j]];
    if (!isTooLong && was !== undefined && was === is) {
      lines.push({ kind: 'same', text: was });
      i++;
      j++;
    } else if (was !== undefined && (is === undefined || at(i + 1, j) >= at(i, j + 1))) {
      lines.push({ kind: 'removed', text: was });
      i++;
    } else {
      lines.push({ kind: 'added', text: is ?? '' });
      j++;
    }
  }
  return lines;
}
