/** Shared code of the TypeScript drivers: argument parsing, one JSON result line per feature, and waiting for conditions. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { untilWith } from '@jackdaw/harness';
import type { Outcome } from '../client.ts';

const [, , bootstrapServers = '', given = '', ...requestedFeatures] = process.argv;

/** The prefix for topic and group names. */
export const prefix = given;
export const bootstrap: readonly string[] = bootstrapServers.split(',');

/** The credentials when running with `--secure`, and otherwise null. */
export const login = loginOf(process.env);

function loginOf({ MATRIX_CA: file, MATRIX_USER: username = '', MATRIX_PASSWORD: password = '' }: NodeJS.ProcessEnv) {
  return file === undefined ? null : { ca: readFileSync(file, 'utf8'), username, password };
}

/** Loads modules from the working directory, where the client version under test is installed. */
export const requireClient = createRequire(`${process.cwd()}/`);

/** Thrown by a driver if its client version does not have the feature. */
export class AbsentError extends Error {
  constructor(why = 'not in this version') {
    super(why);
  }
}

export type Features = Readonly<Record<string, (name: string) => Promise<void>>>;

export async function tryFeatures(features: Features): Promise<void> {
  for (const feature of requestedFeatures) {
    const outcome = await outcomeOf(async () => {
      const run = features[feature];
      if (run === undefined) throw new AbsentError('not tested');
      await run(`${prefix}-${feature}`);
    });
    process.stdout.write(`${JSON.stringify({ feature, outcome })}\n`);
  }
}

async function outcomeOf(run: () => Promise<void>): Promise<Outcome> {
  try {
    await run();
    return 'works';
  } catch (error) {
    if (error instanceof AbsentError) return { absent: error.message };
    return { fails: error instanceof Error ? `${error.name}: ${error.message}` : String(error) };
  }
}

export const until = untilWith({ timeoutMs: 30_000, intervalMs: 10 });
