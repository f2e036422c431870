/**
 * Crash loop protection (B18). A broker that crashes right after every start would be restarted forever by its supervisor,
 * causing an election and a registration each time.
 *
 * Each crash shortly after startup is counted in a file next to the data, and the count resets once a broker has run for a
 * while. At the limit, the next start fails and reports the last error. Being killed, losing power or shutting down does not
 * count as a crash.
 */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dataDirectoryMode } from '@jackdaw/base';
import { removeFile } from '@jackdaw/log/system-files';
import { CommandError } from '../../failure.ts';

/** The number of consecutive fast crashes after which the broker refuses to start. */
export const maxFastCrashes = 10;
/** A crash after this much uptime is not a fast crash, and resets the count. */
export const fastCrashMs = 60_000;

interface Crashes {
  readonly count: number;
  readonly lastError: string;
}

export class CrashLoop {
  readonly #path: string;
  readonly #startedMs: number;
  readonly #nowMs: () => number;
  /** Identifies the directory in which the broker has started, or is null until it has. */
  #directoryId: string | null = null;

  /** `nowMs` must be a monotonic clock. */
  constructor(directory: string, nowMs: () => number) {
    this.#path = join(directory, 'crashes.json');
    this.#nowMs = nowMs;
    this.#startedMs = nowMs();
  }

  /** Throws if the broker has reached the limit of consecutive fast crashes. */
  expectBelowLimit(): void {
    const { count, lastError } = readCrashes(this.#path);
    if (count < maxFastCrashes) return;
    throw new CommandError(
      'CRASH_LOOP',
      `the broker crashed within a minute of each of its last ${count} starts; the last error was: ${lastError}`,
      {
        hint: `fix the cause, remove ${this.#path}, and start the broker again`,
      },
    );
  }

  /** From now on, the file is left alone if another volume takes the directory's place (B20). */
  onStarted(): void {
    this.#directoryId = idOf(dirname(this.#path));
  }

  get #isReplaced(): boolean {
    return this.#directoryId !== null && this.#directoryId !== idOf(dirname(this.#path));
  }

  /** Records a crash. Never throws, because the disk may be the cause of the crash. */
  onCrash(error: unknown): void {
    if (this.#isReplaced) return;
    const isFast = this.#nowMs() - this.#startedMs < fastCrashMs;
    const count = isFast ? readCrashes(this.#path).count + 1 : 0;
    const crashes: Crashes = { count, lastError: describe(error) };
    try {
      mkdirSync(join(this.#path, '..'), { recursive: true, mode: dataDirectoryMode });
      writeFileSync(this.#path, `${JSON.stringify(crashes)}\n`);
    } catch {
      // The crash goes uncounted.
    }
  }

  /** Resets the count once the broker has run for {@link fastCrashMs}, in case it is later killed instead of stopped. */
  resetWhenStable(): void {
    setTimeout(() => this.reset(), fastCrashMs).unref();
  }

  reset(): void {
    try {
      if (!this.#isReplaced) removeFile(this.#path);
    } catch {
      // The old count remains, which at worst makes the limit trigger early.
    }
  }
}

function idOf(directory: string): string {
  try {
    const { dev, ino } = statSync(directory);
    return `${dev}:${ino}`;
  } catch {
    return 'missing';
  }
}

/** Reads the crash count. An unreadable file counts as zero crashes. */
function readCrashes(path: string): Crashes {
  try {
    const value: unknown = JSON.parse(readFileSync(path, 'utf8'));
    if (typeof value === 'object' && value !== null && 'count' in value && 'lastError' in value) {
      const { count, lastError } = value;
      if (Number.isSafeInteger(count) && typeof lastError === 'string') return { count: Number(count), lastError };
    }
  } catch {
    // The file is missing or was only partly written.
  }
  return { count: 0, lastError: '' };
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? '' : describe(error.cause);
  return (error.message.includes(cause) ? error.message : `${error.message}: ${cause}`).slice(0, 1_000);
}
