/**
 * The per-file style rules. Each takes a file and returns its violations. tidy.test.ts runs them all.
 */
import type { SourceFile, TextFile, Violation } from './source-tree.ts';
import { violationsOf } from './source-tree.ts';
import {
  bannedEverywhere,
  bannedInLibraries,
  bannedInPure,
  commandPackages,
  limits,
  machinePathPattern,
  parentPattern,
  purePackages,
  switchedOffPattern,
  unfinishedPattern,
} from './tables.ts';

export function longLines(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const { length } = line;
    return length > limits.columns ? `${length} columns, more than ${limits.columns}` : null;
  });
}

/** Every file must start with a header comment of limited length. */
export function missingHeader(file: SourceFile): Violation[] {
  const first = file.tokens[0];
  if (first === undefined) return [fault(file, 1, 'an empty file: remove it')];
  if (first.kind !== 'comment') return [fault(file, 1, 'no header comment: what is this file, why, where in the flow?')];
  const lines = first.endLine - first.line + 1;
  return lines > limits.headerLines ? [fault(file, 1, `a header of ${lines} lines, more than ${limits.headerLines}`)] : [];
}

export function bannedCode(file: SourceFile): Violation[] {
  const isSource = file.part === 'src';
  const banned = [
    ...bannedEverywhere,
    ...(isSource && purePackages.has(file.package) ? bannedInPure : []),
    ...(isSource && !commandPackages.has(file.package) ? bannedInLibraries : []),
  ];
  const sequences = banned.map(([text, instead]) => ({ words: text.split(' '), instead }));
  return violationsOf(file, (_token, index) => {
    const found = sequences.find(({ words }) => words.every((word, offset) => file.code[index + offset]?.text === word));
    if (found === undefined || isMember(file, index, found.words)) return null;
    return `${found.words.join(' ')}: write ${found.instead}`;
  });
}

/** Whether the token is a property, as in `this.process.x`, rather than the global of the same name. */
function isMember(file: SourceFile, index: number, words: readonly string[]): boolean {
  return words[0] !== '.' && ['.', '?.'].includes(file.code[index - 1]?.text ?? '');
}

/** Only error classes may use inheritance. Other classes use composition. */
export function inheritance(file: SourceFile): Violation[] {
  return violationsOf(file, (token, index) => {
    if (token.text !== 'extends' || file.code[index - 2]?.text !== 'class') return null;
    const parent = file.code[index + 1]?.text ?? '';
    return parentPattern.test(parent) ? null : `a class that extends ${parent}: hold one instead; only errors have parents`;
  });
}

/** A relative import must use the source file's extension. */
export function importEndings(file: SourceFile): Violation[] {
  return file.imports
    .filter(({ specifier }) => specifier.startsWith('.') && !/\.tsx?$/.test(specifier))
    .map(({ specifier, line }) => fault(file, line, `${specifier}: a relative import ends in .ts or .tsx`));
}

/** Forbids `only`, which hides the other tests, and `todo`. A test that cannot run must skip at run time with a reason. */
export function focusedTests(file: SourceFile): Violation[] {
  return violationsOf(file, (token, index) => {
    const isTest = ['test', 'it', 'suite', 'describe'].includes(token.text) && file.code[index + 1]?.text === '.';
    const word = file.code[index + 2]?.text ?? '';
    return isTest && ['only', 'todo'].includes(word) ? `${token.text}.${word}: run it, or remove it` : null;
  });
}

export function unfinished(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const word = unfinishedPattern.exec(line)?.[0];
    return word === undefined ? null : `${word}: do it, or write the number of an issue`;
  });
}

export function switchedOff(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const directive = switchedOffPattern.exec(line)?.[0];
    return directive === undefined ? null : `${directive}: fix what it complains about`;
  });
}

export function machinePaths(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const path = machinePathPattern.exec(line)?.[0];
    return path === undefined ? null : `${path} exists on one machine only`;
  });
}

/**
 * Requires exact names in `getByRole`. Playwright matches substrings by default, so a new control with a longer name can break
 * an old test.
 */
export function looseNames(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const name = /getByRole\([^)]*\{ name: ['`][^/}]*\}/.exec(line)?.[0];
    return name === undefined || name.includes('exact: true')
      ? null
      : 'a name that also fits longer ones: say exact: true, or use a pattern';
  });
}

function eachLine(file: TextFile, faultOf: (line: string) => string | null): Violation[] {
  return file.text.split('\n').flatMap((line, index) => {
    const message = faultOf(line);
    return message === null ? [] : [fault(file, index + 1, message)];
  });
}

function fault({ path }: TextFile, line: number, message: string): Violation {
  return { path, line, message };
}
