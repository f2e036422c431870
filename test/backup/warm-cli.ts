/** Runs the CLI in a reused process. `packages/cli/test/warm-jackdaw.ts` describes the limits of that. */

interface Finished {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A package does not export its test helpers, so this one is loaded by its compiled path. */
const helper = new URL('../../../packages/cli/dist/test/warm-jackdaw.js', import.meta.url).href;

export async function runCli(args: readonly string[], cwd: string): Promise<Finished> {
  const { jackdaw } = (await import(helper)) as { jackdaw: (args: readonly string[], options: object) => Promise<Finished> };
  return await jackdaw(args, { cwd });
}
