/**
 * Tries to detect a mutant with the unit tests of the packages that it changes, fastest file first, or with the one test that
 * the mutant names.
 *
 * A failing test file counts only if it passes without the mutant.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { PristineFailure, shortened, type Hunter, type Verdict } from './hunt.ts';
import { packagesOf, type Mutant } from './mutant.ts';
import { run } from './process.ts';
import type { ScratchTree } from './scratch-tree.ts';

const limitMs = 600_000;
/** The complete TAP report of a failed test. */
const failureReport = /^\s*not ok [^]*?^ +\.\.\.$/m;

interface TestFile {
  /** The test file's path, relative to the tree's root. */
  readonly path: string;
  readonly durationMs: number;
}

export class TestHunter implements Hunter {
  /** The test files that pass without a mutant, keyed by package. */
  readonly #files = new Map<string, readonly TestFile[]>();
  /** The files that have passed a control run without a mutant. */
  readonly #controls = new Set<string>();
  readonly #onSkipped: (path: string) => void;

  /** `onSkipped` is called for each test file that is excluded because it fails without a mutant. */
  constructor(onSkipped: (path: string) => void) {
    this.#onSkipped = onSkipped;
  }

  async expectPass(pristine: ScratchTree, mutants: readonly Mutant[]): Promise<void> {
    for (const name of new Set(mutants.filter(({ test }) => test === '').flatMap(packagesOf))) {
      const passing: TestFile[] = [];
      for (const path of testFiles(pristine, name)) {
        const { failed, durationMs } = await runTests(pristine, path);
        if (failed === null) passing.push({ path, durationMs });
        else this.#onSkipped(path);
      }
      if (passing.length === 0) throw new PristineFailure(`no test of ${name} passes without a mutant`);
      this.#files.set(
        name,
        passing.toSorted((left, right) => left.durationMs - right.durationMs),
      );
    }
  }

  async hunt(mutated: ScratchTree, mutant: Mutant, pristine: ScratchTree): Promise<Verdict> {
    const known = packagesOf(mutant).flatMap((name) => this.#files.get(name) ?? []);
    const files = mutant.test === '' ? known.map(({ path }) => path) : [builtPath(mutant.test)];
    for (const path of files) {
      const { failed, detail } = await runTests(mutated, path);
      if (failed === null) continue;
      if (!this.#controls.has(path) && (await runTests(pristine, path)).failed !== null) continue;
      this.#controls.add(path);
      return { kind: 'killed', by: `${path.replace('dist/test/', 'test/')}: ${failed}`, seed: null, detail };
    }
    return { kind: 'alive' };
  }
}

function builtPath(source: string): string {
  return source.replace(/^(packages\/[^/]+\/)?/, '$1dist/').replace(/\.ts$/, '.js');
}

function testFiles(tree: ScratchTree, packageName: string): string[] {
  const directory = join('packages', packageName, 'dist/test');
  const sources = join('packages', packageName, 'test');
  if (!existsSync(tree.path(directory))) return [];
  return readdirSync(tree.path(directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.js') && existsSync(tree.path(join(sources, name.replace(/\.js$/, '.ts')))))
    .map((name) => join(directory, name))
    .filter((path) => statSync(tree.path(path)).isFile())
    .toSorted();
}

async function runTests(tree: ScratchTree, path: string): Promise<{ failed: string | null; detail: string; durationMs: number }> {
  // As in `npm test`, a test file may leave handles open.
  const args = ['--test-force-exit', '--test-reporter=tap', tree.path(path)];
  const options = { args, directory: tree.directory, limitMs, stopAt: failureReport };
  const { exitCode, output, durationMs, isTimedOut } = await run(process.execPath, options);
  if (exitCode === 0) return { failed: null, detail: '', durationMs };
  // The output lists the innermost failure first.
  const [, name = isTimedOut ? 'hangs' : 'crashes'] = /^\s*not ok \d+ - (.*)$/m.exec(output) ?? [];
  const [, detail = ''] = /^\s*error: (.*(?:\n\s{4,}.*)?)/m.exec(output) ?? [];
  return { failed: name, detail: shortened(detail), durationMs };
}
