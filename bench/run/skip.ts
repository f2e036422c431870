/** Reports a benchmark that cannot run on this machine, in the way that `.ci/run` recognizes. */
import { MissingProgramError } from '../../test/peer/missing-program.ts';

export const skippedCode = 77;

/** Runs a step of a program's setup, and exits as skipped if the step needs something that is not installed. */
export async function skipIfMissing<T>(setUp: () => T | Promise<T>): Promise<T> {
  try {
    return await setUp();
  } catch (error) {
    if (!(error instanceof MissingProgramError)) throw error;
    console.log(`SKIPPED: ${error.message}\nhint: ${error.hint}`);
    return process.exit(skippedCode);
  }
}
