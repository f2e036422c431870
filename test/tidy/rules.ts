/**
 * The per-file style rules that the linter lacks. Each takes a file and returns its violations. tidy.test.ts runs them all.
 */
import type { TextFile, Violation } from './source-tree.ts';
import type { ParsedFile } from './syntax.ts';
import { limits, machinePathPattern, parentPattern, purePackages, switchedOffPattern, unfinishedPattern } from './tables.ts';

export function longLines(file: TextFile): Violation[] {
  return eachLine(file, (line) => {
    const { length } = line;
    return length > limits.columns ? `${length} columns, more than ${limits.columns}` : null;
  });
}

/** Every file must start with a header comment of limited length. */
export function missingHeader(file: TextFile): Violation[] {
  if (file.text.trim() === '') return [fault(file, 1, 'an empty file: remove it')];
  const [, header] = /^(?:#!.*\n)?\s*(\/\/.*|\/\*[^]*?\*\/)/.exec(file.text) ?? [];
  if (header === undefined) return [fault(file, 1, 'no header comment: what is this file, why, where in the flow?')];
  const lines = header.split('\n').length;
  return lines > limits.headerLines ? [fault(file, 1, `a header of ${lines} lines, more than ${limits.headerLines}`)] : [];
}

/** The linter can only ban `Date` as a whole, and pure packages may use `Date.UTC`. */
export function datesInPureCode(file: ParsedFile): Violation[] {
  if (file.part !== 'src' || !purePackages.has(file.package)) return [];
  return file.newDateLines.map((line) => fault(file, line, 'new Date: use the injected Clock; milliseconds are numbers'));
}

/** Only error classes may use inheritance. Other classes use composition. */
export function inheritance(file: ParsedFile): Violation[] {
  return file.baseClasses
    .filter(({ name }) => !parentPattern.test(name))
    .map(({ name, line }) => fault(file, line, `a class that extends ${name}: hold one instead; only errors have parents`));
}

/**
 * Forbids `...{ a, b }` and `...[a, b]`. The linter's `no-useless-spread` is no substitute: it also rejects the copy that a loop
 * needs when it modifies its collection.
 */
export function literalSpreads(file: ParsedFile): Violation[] {
  return file.literalSpreadLines.map((line) => fault(file, line, 'a spread of a literal: list its members directly'));
}

/** The files whose spread arguments have a small, fixed number of items. */
const fixedSpreads = /\/(compile|sync-journal|producer-snapshot|finalized-features)\.ts$/;

/** Spread arguments overflow the stack at about 120,000 items, which a request or stored state can exceed. */
export function spreadArguments(file: TextFile): Violation[] {
  if (!/^packages\/(?!sim|testing)\w+\/src\//.test(file.path) || fixedSpreads.test(file.path)) return [];
  const call = /(\.(push|unshift|splice)|Math\.(max|min))\(([^()[{]|\([^()]*\))*\.\.\./;
  return eachLine(file, (line) => (call.test(line) && !/^\s*\*/.test(line) ? 'use pushAll, maxOf or minOf' : null));
}

/** The files that call `rm` only on other systems than Windows. */
const checkedRemovals = /\/(node-fs|remove-directory)\.ts$/;

/** On Windows, `rm` and `cp` of some Node versions ignore or reject paths with non-ASCII characters (nodejs/node#61067). */
export function unportableFileCalls(file: TextFile): Violation[] {
  if (!/^packages\/(?!sim|harness)\w+\/src\//.test(file.path) || checkedRemovals.test(file.path)) return [];
  return eachLine(file, (line) => (/\b(rm|cp)(Sync)?\(/.test(line) ? 'use removeFile, removeTree or copyFileSync' : null));
}

/** A relative import must use the source file's extension. */
export function importEndings(file: ParsedFile): Violation[] {
  return file.imports
    .filter(({ specifier }) => specifier.startsWith('.') && !/\.(tsx?|json)$/.test(specifier))
    .map(({ specifier, line }) => fault(file, line, `${specifier}: a relative import ends in .ts, .tsx or .json`));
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
      : 'this name also matches longer ones: set exact: true, or use a pattern';
  });
}

/**
 * Keeps a partition's log inside the broker's `replica` and `storage` folders. `node` only passes it between them, and a restore
 * writes logs while no broker runs.
 */
export function logAccess(file: TextFile): Violation[] {
  if (!/^packages\/broker\/src\/(?!core\/replica\/|core\/storage\/|node\/|.*\/restore-log\.ts)/.test(file.path)) return [];
  const access = /\bPartitionLog\b|([rR]eplica|[pP]artition)\??\.log\b|\blog\b[^=(]*\} (=|of) [\w.#]*([rR]eplica|[pP]artition)/;
  return eachLine(file, (line) => (access.test(line) ? "use the partition's bounds, reader or producers" : null));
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
