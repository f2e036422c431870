/**
 * Selects records by key and by time, for the CLI and the console.
 *
 * Neither says where a record is. Partitioners disagree, and partitions get added, so a key can be in any partition. Producers
 * set the timestamps, so a back-filled record can be anywhere after the first offset of its time. A search therefore reads every
 * partition to its end, and tests each record.
 */
import type { FramedRecord } from '../schema-frame.ts';
import { KeySet, undecodedKeyReason, type RequestedKey } from './key-set.ts';

export interface RecordSelection {
  readonly key?: string | undefined;
  /** The earliest timestamp to select. */
  readonly sinceMs?: number | undefined;
  /** The first timestamp that is too late. */
  readonly untilMs?: number | undefined;
}

export class RecordSelector {
  readonly #keys: KeySet<RequestedKey> | null;
  readonly #sinceMs: number;
  readonly #untilMs: number;

  /** Returns null if the selection includes every record. Throws RangeError if its time range is empty. */
  static of(selection: RecordSelection): RecordSelector | null {
    const { key, sinceMs, untilMs } = selection;
    return (key ?? sinceMs ?? untilMs) === undefined ? null : new RecordSelector(selection);
  }

  constructor({ key, sinceMs = -Infinity, untilMs = Infinity }: RecordSelection) {
    if (sinceMs >= untilMs) {
      const [since, until] = [sinceMs, untilMs].map((ms) => new Date(ms).toJSON() ?? ms);
      throw new RangeError(`the time range is empty: it must end after its start at ${since}, but ends at ${until}`);
    }
    this.#keys = key === undefined ? null : new KeySet([{ text: key }]);
    this.#sinceMs = sinceMs;
    this.#untilMs = untilMs;
  }

  get hasKey(): boolean {
    return this.#keys !== null;
  }

  matchesTime(timestamp: number): boolean {
    return timestamp >= this.#sinceMs && timestamp < this.#untilMs;
  }

  /** `json` is null unless the key was decoded with a schema. Returns a reason if it is unknown whether the key matches. */
  matchesKey(record: FramedRecord, json: Uint8Array | null): boolean | { readonly reason: string } {
    if (this.#keys === null) return true;
    if (record.key === null) return false;
    if (this.#keys.find(record.key, json) !== undefined) return true;
    const reason = json === null ? undecodedKeyReason(record) : null;
    return reason === null ? false : { reason };
  }
}
