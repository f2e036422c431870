/**
 * Parses and applies a mutant: a bug that a real system had, expressed as exact text to find in the sources and its
 * replacement.
 *
 * Each mutant is a file in the catalogue. The required headers describe the bug, where it was seen and which invariants it
 * breaks; the others are optional. They are followed by files and their hunks. Hunks have no line numbers, so they survive
 * nearby changes. Each must match exactly once, or the mutant needs to be updated.
 *
 *     bug: …
 *     seen: …
 *     breaks: A11, A15
 *     needs: fault kill; setting log.roll.ms; part: a rare code path that must be reached
 *     plan: packages/sim/test/plans/x.json (a saved plan that exposes the bug)
 *     outside: why the simulator cannot detect it
 *     test: packages/x/test/y.test.ts (which kills it if the simulator cannot)
 *     file: packages/x/src/y.ts
 *     --- find
 *     the original lines
 *     --- put
 *     the replacement lines
 *     --- end
 */

export interface Hunk {
  readonly find: string;
  readonly put: string;
}

export interface MutatedFile {
  /** The file's path, relative to the repository root. */
  readonly path: string;
  readonly hunks: readonly Hunk[];
}

export interface Mutant {
  readonly name: string;
  readonly bug: string;
  readonly seen: string;
  /** The invariants that the bug violates, such as A1 or F15. */
  readonly breaks: readonly string[];
  /** The conditions that a run needs to trigger the bug (plan-fit.ts). Seeds that meet them are tried first. */
  readonly needs: readonly string[];
  /** A saved plan that is tried before any seed, relative to the repository root. Empty if there is none. */
  readonly plan: string;
  /** Why the simulator cannot detect the bug, usually because it does not run that code. Empty if it can. */
  readonly outside: string;
  /** The test file that kills a mutant that the simulator cannot detect, relative to the repository root. */
  readonly test: string;
  readonly files: readonly MutatedFile[];
}

/** Thrown if a mutant file is malformed or no longer matches the sources. */
export class MutantError extends Error {
  override readonly name = 'MutantError';
}

const headerNames = ['bug', 'seen', 'breaks'] as const;
const optionalHeaders = ['needs', 'plan', 'outside', 'test'];
const statementPattern = /^[A-H][1-9]\d?$/;

/** Parses a mutant file. Throws {@link MutantError} if it is malformed. */
export function parseMutant(name: string, text: string): Mutant {
  const lines = text.split('\n');
  const headers = new Map<string, string>();
  const files: { path: string; hunks: Hunk[] }[] = [];
  for (let at = 0; at < lines.length;) {
    const line = lines[at] ?? '';
    if (line === '--- find') {
      const file = files.at(-1);
      if (file === undefined) throw new MutantError(`${name}: a hunk before any file`);
      const put = endOfSection(name, lines, { from: at + 1, marker: '--- put' });
      const end = endOfSection(name, lines, { from: put + 1, marker: '--- end' });
      file.hunks.push({ find: lines.slice(at + 1, put).join('\n'), put: lines.slice(put + 1, end).join('\n') });
      at = end + 1;
      continue;
    }
    const [, key, value] = /^([a-z]+): (.+)$/.exec(line) ?? [];
    if (key === 'file') files.push({ path: value ?? '', hunks: [] });
    else if (key !== undefined && value !== undefined && files.length === 0) headers.set(key, value);
    else if (line !== '') throw new MutantError(`${name}: line ${at + 1} is neither a header nor part of a hunk: ${line}`);
    at += 1;
  }
  return checked({ name, ...headersOf(name, headers), files });
}

function endOfSection(name: string, lines: readonly string[], { from, marker }: { from: number; marker: string }): number {
  const at = lines.indexOf(marker, from);
  if (at < 0) throw new MutantError(`${name}: a hunk without ${marker}`);
  return at;
}

function headersOf(name: string, headers: ReadonlyMap<string, string>): Omit<Mutant, 'name' | 'files'> {
  for (const header of headerNames) if (!headers.has(header)) throw new MutantError(`${name}: no header ${header}`);
  for (const header of headers.keys()) {
    if (![...headerNames, ...optionalHeaders].includes(header)) throw new MutantError(`${name}: ${header} is no header`);
  }
  const breaks = (headers.get('breaks') ?? '').split(', ');
  const unknown = breaks.find((statement) => !statementPattern.test(statement));
  if (unknown !== undefined) throw new MutantError(`${name}: ${unknown} is no statement's number`);
  if (headers.has('outside') !== headers.has('test')) throw new MutantError(`${name}: outside and test belong together`);
  const text = (header: string): string => headers.get(header) ?? '';
  const needs = text('needs') === '' ? [] : text('needs').split('; ');
  return {
    bug: text('bug'),
    seen: text('seen'),
    breaks,
    needs,
    plan: text('plan'),
    outside: text('outside'),
    test: text('test'),
  };
}

function checked(mutant: Mutant): Mutant {
  const hunks = mutant.files.flatMap((file) => file.hunks);
  if (mutant.files.length === 0 || mutant.files.some((file) => file.hunks.length === 0)) {
    throw new MutantError(`${mutant.name}: a file without hunks, or no file`);
  }
  if (hunks.some(({ find, put }) => find.trim() === '' || find === put)) {
    throw new MutantError(`${mutant.name}: a hunk that finds nothing or changes nothing`);
  }
  return mutant;
}

/** Returns the source with all hunks applied. Throws {@link MutantError} unless each matches exactly once. */
export function applyHunks(name: string, { path, hunks }: MutatedFile, source: string): string {
  let text = source;
  for (const { find, put } of hunks) {
    const at = text.indexOf(find);
    const first = find.trim().split('\n')[0] ?? '';
    if (at < 0) throw new MutantError(`${name}: ${path} does not have: ${first}`);
    if (text.includes(find, at + 1)) throw new MutantError(`${name}: ${path} has more than once: ${first}`);
    text = text.slice(0, at) + put + text.slice(at + find.length);
  }
  return text;
}

/** Returns the names of the packages that the mutant changes. */
export function packagesOf(mutant: Mutant): string[] {
  return [...new Set(mutant.files.map(({ path }) => path.split('/')[1] ?? ''))];
}
