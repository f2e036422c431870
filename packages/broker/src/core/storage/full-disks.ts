/** Finds the log directories that reject writes for lack of space (B10), and logs a warning when one becomes full. */
import type { LogDirectory } from '@jackdaw/log';
import type { Notices } from '../../runtime/logging/notices.ts';

/** A directory counts as full for this many checks after a rejected write, which outlasts a follower's retry backoff. */
const fullForChecks = 10;

export class FullDisks {
  readonly #log: Pick<Notices, 'warn'>;
  readonly #states = new Map<string, { readonly rejectedWrites: number; readonly checksLeft: number }>();

  constructor(log: Pick<Notices, 'warn'>) {
    this.#log = log;
  }

  /** Returns the path of a full directory, or an empty string. Call it about once per second. */
  check(directories: readonly Pick<LogDirectory, 'path' | 'space'>[]): string {
    let fullPath = '';
    for (const { path, space } of directories) {
      const before = this.#states.get(path) ?? { rejectedWrites: 0, checksLeft: 0 };
      const checksLeft = space.rejectedWrites > before.rejectedWrites ? fullForChecks : Math.max(0, before.checksLeft - 1);
      this.#states.set(path, { rejectedWrites: space.rejectedWrites, checksLeft });
      if (checksLeft === 0) continue;
      fullPath = path;
      if (before.checksLeft > 0) continue;
      const message = `log directory ${path} is full, or has less than jackdaw.log.min.free.bytes free`;
      this.#log.warn({ directory: path }, `${message}: writes fail until space is freed`);
    }
    return fullPath;
  }
}
