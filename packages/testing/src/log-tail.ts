/**
 * Keeps a broker's most recent log lines for diagnosing test failures. They are formatted only on request.
 */
import type { ClusterOptions } from './api.ts';

type Level = NonNullable<ClusterOptions['log']>;

/** The number of lines kept per broker. */
const maxLines = 2_000;
const levels: readonly string[] = ['debug', 'info', 'warn', 'error', 'fatal'];

/** A parsed JSON line from the broker's logger. */
interface Line {
  readonly level: string;
  readonly time: string;
  readonly nodeId: number;
  readonly msg: string;
  readonly [field: string]: unknown;
}

export class LogTail {
  readonly #printed: Level;
  #lines: string[] = [];

  /** `printed` is the minimum level at which lines are also written to standard output, as JSON. */
  constructor(printed: Level) {
    this.#printed = printed;
  }

  /** The level that the broker's logger must be set to. */
  get level(): 'info' | 'debug' {
    return this.#printed === 'debug' ? 'debug' : 'info';
  }

  write(text: string): void {
    this.#lines.push(text);
    // Trim only at twice the limit, so that the amortized cost per line is constant.
    if (this.#lines.length >= 2 * maxLines) this.#lines = this.#lines.slice(-maxLines);
    if (this.#printed === 'silent') return;
    if (levels.indexOf(parsed(text).level) >= levels.indexOf(this.#printed)) process.stdout.write(text);
  }

  get lines(): Line[] {
    return this.#lines.slice(-maxLines).map(parsed);
  }
}

/** Formats the log lines of all brokers, merged by time. */
export function readable(tails: readonly LogTail[]): string {
  const lines = tails.flatMap((tail) => tail.lines).toSorted((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0));
  return lines
    .map(({ level, time, nodeId, msg, ...fields }) => {
      const details = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
      return `${time.slice(11, -1)} broker ${nodeId} ${level.padEnd(5)} ${msg}${details}`;
    })
    .join('\n');
}

function parsed(text: string): Line {
  return JSON.parse(text) as Line;
}
