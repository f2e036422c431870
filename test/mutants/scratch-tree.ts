/**
 * A temporary copy of the built repository, in which a mutant can be applied and compiled.
 *
 * Third-party packages are symlinked and Jackdaw's are copied. The copy's `node_modules/@jackdaw/*` points to its own packages,
 * so a run uses no code from the original tree. Undoing a mutant restores its whole package from the original, so that it
 * cannot affect the next mutant. The copy has no build scripts, so its `jackdaw` command runs the modules instead of the bundle.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applyHunks, packagesOf, type Mutant } from './mutant.ts';
import { run } from './process.ts';

/** The root-level files that are needed to build the packages and to run the tests. */
const rootFiles = /^(package\.json|tsconfig.*\.json|protos|bin|dist)$/;
const buildLimitMs = 300_000;

/** Thrown if the tree does not compile. Such a mutant proves nothing and must be fixed. */
export class BuildError extends Error {
  override readonly name = 'BuildError';
}

export class ScratchTree {
  readonly directory: string;
  readonly #origin: string;

  private constructor(origin: string, directory: string) {
    this.#origin = origin;
    this.directory = directory;
  }

  static copyOf(origin: string): ScratchTree {
    const tree = new ScratchTree(origin, mkdtempSync(join(tmpdir(), 'jackdaw-mutants-')));
    const { directory } = tree;
    for (const name of readdirSync(origin).filter((entry) => rootFiles.test(entry))) tree.#copy(name);
    const packages = readdirSync(join(origin, 'packages'));
    for (const name of packages) tree.#copy(join('packages', name));
    const modules = join(directory, 'node_modules');
    mkdirSync(join(modules, '@jackdaw'), { recursive: true });
    for (const name of readdirSync(join(origin, 'node_modules'))) {
      if (name !== '@jackdaw' && name !== '.cache') symlinkSync(join(origin, 'node_modules', name), join(modules, name));
    }
    for (const name of packages) symlinkSync(join(directory, 'packages', name), join(modules, '@jackdaw', name));
    return tree;
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** Incrementally builds these projects and their references. Rejects with {@link BuildError}. */
  async build(projects: readonly string[]): Promise<void> {
    const compiler = this.path('node_modules/typescript/bin/tsc');
    const args = [compiler, '-b', ...projects];
    const { exitCode, output } = await run(process.execPath, { args, directory: this.directory, limitMs: buildLimitMs });
    if (exitCode !== 0) throw new BuildError(output.trim());
  }

  /**
   * Applies and builds a mutant. Rejects with MutantError if it does not apply, and with {@link BuildError} if it does not
   * compile.
   */
  async mutate(mutant: Mutant): Promise<void> {
    for (const file of mutant.files) {
      const path = this.path(file.path);
      writeFileSync(path, applyHunks(mutant.name, file, readFileSync(path, 'utf8')));
    }
    await this.build(packagesOf(mutant).map((name) => `packages/${name}`));
  }

  undo(mutant: Mutant): void {
    for (const name of packagesOf(mutant)) {
      rmSync(this.path(join('packages', name)), { recursive: true, force: true });
      this.#copy(join('packages', name));
    }
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Copies with timestamps, because the compiler uses them to detect changes. */
  #copy(name: string): void {
    cpSync(join(this.#origin, name), this.path(name), { recursive: true, preserveTimestamps: true });
  }
}
