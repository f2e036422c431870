/**
 * Removes the directory of a cluster whose brokers were just killed and may still be closing files.
 */
import { rm, stat } from 'node:fs/promises';
import { retryIfDenied, removeTree } from '@jackdaw/log/system-files';

const maxTries = 20;
const maxBlockedMs = 50;

export async function removeDirectory(directory: string): Promise<void> {
  if (process.platform !== 'win32') return rm(directory, { recursive: true, force: true, maxRetries: 10 });
  // Retry on Windows, where files cannot be removed while they are still open.
  for (let tries = 1; ; tries++) {
    try {
      return retryIfDenied(() => removeTree(directory), maxBlockedMs);
    } catch (error) {
      if (tries === maxTries) throw error;
    }
    // Yield to the event loop with I/O rather than a timer, because tests may use fake timers.
    await stat(directory);
  }
}
