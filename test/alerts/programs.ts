/** Finds Prometheus' programs, or unpacks them from Debian's package. */
import { join } from 'node:path';
import { isProgram } from '../clients/matrix/run-program.ts';
import { MissingProgramError } from '../peer/missing-program.ts';
import { unpackDebian } from '../recipes/programs.ts';

/** Exits with the code of a skipped step if the program cannot be installed. */
export async function findProgram(name: 'prometheus' | 'promtool'): Promise<string> {
  if (isProgram(name)) return name;
  try {
    return join(await unpackDebian(['prometheus']), 'usr/bin', name);
  } catch (error) {
    if (!(error instanceof MissingProgramError)) throw error;
    console.error(`SKIPPED: ${error.message}`);
    return process.exit(77);
  }
}
