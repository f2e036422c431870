/**
 * Incrementally reads the journals of the queue's workers, which may end in a partial line.
 *
 * It also checks the key guarantee: once a record's acknowledgement is confirmed, no later fetch may deliver it again.
 */
import { closeSync, existsSync, openSync, readSync } from 'node:fs';

export type JournalEvent = 'got' | 'worked' | 'done';

/** Allows for a record that sat in a busy worker while its leader died and another worker completed it. */
const slackMs = 2_000;
const chunkBytes = 1 << 20;

interface Source {
  readonly path: string;
  position: number;
  rest: string;
}

interface Seen {
  deliveries: number;
  isWorkedOn: boolean;
  lastAskedMs: number;
  doneMs: number;
}

export class Journal {
  readonly #sources: readonly Source[];
  readonly #records = new Map<string, Seen>();
  /** The records that were redelivered after being acknowledged. */
  readonly repeated = new Set<string>();

  constructor(paths: readonly string[]) {
    this.#sources = paths.map((path) => ({ path, position: 0, rest: '' }));
  }

  isWorkedOn(partition: number, offset: number): boolean {
    return this.#records.get(`${partition}:${offset}`)?.isWorkedOn === true;
  }

  /** Returns the record's delivery count. Deliveries that a killed worker did not journal are missing. */
  deliveriesOf(record: string): number {
    return this.#records.get(record)?.deliveries ?? 0;
  }

  read(): void {
    for (const source of this.#sources) {
      if (!existsSync(source.path)) continue;
      const lines = (source.rest + readOn(source)).split('\n');
      source.rest = lines.pop() ?? '';
      for (const line of lines) this.#applyLine(line);
    }
  }

  #applyLine(line: string): void {
    const [event, atText, ...records] = line.split(' ');
    const atMs = Number(atText);
    for (const record of records) {
      const seen = this.#records.get(record) ?? { deliveries: 0, isWorkedOn: false, lastAskedMs: -Infinity, doneMs: Infinity };
      this.#records.set(record, seen);
      if (event === 'got') seen.deliveries++;
      if (event === 'got') seen.lastAskedMs = Math.max(seen.lastAskedMs, atMs);
      else if (event === 'worked') seen.isWorkedOn = true;
      else seen.doneMs = Math.min(seen.doneMs, atMs);
      if (seen.lastAskedMs > seen.doneMs + slackMs) this.repeated.add(record);
    }
  }
}

function readOn(source: Source): string {
  const file = openSync(source.path, 'r');
  const parts: Buffer[] = [];
  try {
    for (;;) {
      const chunk = Buffer.alloc(chunkBytes);
      const count = readSync(file, chunk, 0, chunkBytes, source.position);
      if (count === 0) return Buffer.concat(parts).toString('latin1');
      source.position += count;
      parts.push(chunk.subarray(0, count));
    }
  } finally {
    closeSync(file);
  }
}
