/**
 * Restricts a directory to the broker's own user. The metadata log holds SCRAM credentials, dynamic key passwords and mirror
 * credentials. LevelDB creates its files with the process's umask, so the directory has to protect them.
 */
import { chmodSync, statSync } from 'node:fs';
import { errorMessageOf } from '@jackdaw/base';

const groupAndOthers = 0o077;

/**
 * Removes group and other permissions, even from an existing directory. Warns if that fails, as on a volume owned by another
 * user.
 */
export function makeDirectoryPrivate(directory: string): void {
  if (process.platform === 'win32') return;
  try {
    const { mode } = statSync(directory);
    if ((mode & groupAndOthers) !== 0) chmodSync(directory, mode & 0o7700);
  } catch (error) {
    const reason = errorMessageOf(error);
    process.emitWarning(`${directory} holds secrets, and other users may be able to read it (${reason}); run chmod 700 on it`);
  }
}
