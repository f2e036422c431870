/**
 * Reads the repository's files once for the style tests, and determines each one's package and part (src, test or bin).
 */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The repository root. This file runs from dist/test/tidy. */
export const root = fileURLToPath(new URL('../../../', import.meta.url));

export interface TextFile {
  /** The path relative to the repository root, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

export interface SourceFile extends TextFile {
  /** The name of the package's directory, or an empty string outside packages/. */
  readonly package: string;
  /** `src`, `test` or `bin` within a package, and otherwise the top-level directory. */
  readonly part: string;
}

export interface Violation {
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

/** Build output and caches at any depth; local data at the top level only, because `packages/schemas/src/data` is source. */
const generatedPattern = /^(\.git|data|tmp)$|(^|\/)(node_modules|dist|dist-test|__pycache__|\.DS_Store)$/;
/** Recorded inputs and results, which are not written by hand. */
const recordedPattern = /^(bench\/results|package-lock\.json|test\/fuzz\/(corpus|regressions))$|\/testdata$/;

/** Every text file that people write. Anything that is not excluded above is included, whatever its name. */
export const textFiles: readonly TextFile[] = walk('')
  .map((path) => ({ path, text: readFileSync(root + path, 'utf8') }))
  .filter(({ text }) => !text.includes('\0'));

/** Every TypeScript file. */
export const sourceFiles: readonly SourceFile[] = textFiles.filter(({ path }) => /\.tsx?$/.test(path)).map(sourceFileOf);

export function sourceFileOf({ path, text }: TextFile): SourceFile {
  const parts = path.split('/');
  const isInPackage = parts[0] === 'packages';
  return {
    path,
    text,
    package: isInPackage ? (parts[1] ?? '') : '',
    part: (isInPackage ? parts[2] : parts[0]) ?? '',
  };
}

function walk(prefix: string): string[] {
  return readdirSync(root + prefix, { withFileTypes: true }).flatMap((entry) => {
    const path = prefix + entry.name;
    if (generatedPattern.test(path) || recordedPattern.test(path)) return [];
    if (entry.isDirectory()) return walk(`${path}/`);
    return entry.isFile() ? [path] : [];
  });
}
