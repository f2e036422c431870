/**
 * The initial voters that `jackdaw server format` writes next to the quorum's log (Kafka's `--standalone` and
 * `--initial-controllers`), for nodes whose configuration lists no voters.
 *
 * They replace `controller.quorum.voters` until the log records a voter set, and are ignored after that.
 */
import { join } from 'node:path';
import { utf8Decode } from '@jackdaw/base';
import { readSmallFile, StorageError, type Fs } from '@jackdaw/log';
import type { VoterConfig } from '../../runtime/config/endpoints.ts';

export const initialVotersFile = 'initial-voters.json';

export function initialVotersText(voters: readonly VoterConfig[]): string {
  return `${JSON.stringify({ version: 1, voters: voters.map(({ id, host, port }) => ({ id, host, port })) })}\n`;
}

/** Returns null if the directory has no initial voters file. Throws a `corrupt` StorageError if the file is invalid. */
export function readInitialVoters(fs: Fs, directory: string): readonly VoterConfig[] | null {
  const path = join(directory, initialVotersFile);
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return null;
  const voters = parse(utf8Decode(bytes));
  if (voters === null) throw new StorageError('corrupt', path, `${path} is not a valid version 1 voter list`);
  return voters;
}

function parse(text: string): readonly VoterConfig[] | null {
  try {
    const { version, voters } = (JSON.parse(text) ?? {}) as { version?: unknown; voters?: unknown };
    return version === 1 && Array.isArray(voters) && voters.length > 0 && voters.every(isVoter) ? voters : null;
  } catch {
    return null;
  }
}

function isVoter(value: unknown): value is VoterConfig {
  const { id, host, port } = (value ?? {}) as Partial<Record<keyof VoterConfig, unknown>>;
  return Number.isInteger(id) && typeof host === 'string' && Number.isInteger(port);
}
