/** The UTC offsets of a time zone, from Node's time zone database. */
import { LruMap } from '@jackdaw/base';

/** The UTC offsets around a time. If they are the same, `atMs` is Infinity. */
export interface OffsetChange {
  readonly atMs: number;
  readonly beforeMs: number;
  readonly afterMs: number;
}

const dayMs = 86_400_000;
/** By lowercase name, so that there is at most one entry for each name in the database. */
const zones = new Map<string, TimeZone>();

export class TimeZone {
  /** Null for UTC, which does not need the database to be loaded. */
  readonly #format: Intl.DateTimeFormat | null;
  readonly #changesByDay = new LruMap<number, OffsetChange>(16);

  private constructor(name: string) {
    this.#format = name === 'utc' ? null : new Intl.DateTimeFormat('en-US', { timeZone: name, timeZoneName: 'longOffset' });
  }

  /** Returns null unless the name is in the IANA database. */
  static named(name: string): TimeZone | null {
    const key = name.toLowerCase();
    // Some versions of Node accept offsets such as +01:00, but the next leader may run another.
    if (!/^[a-z]/.test(key)) return null;
    try {
      const zone = zones.get(key) ?? new TimeZone(key);
      zones.set(key, zone);
      return zone;
    } catch (error) {
      if (error instanceof RangeError) return null;
      throw error;
    }
  }

  /** Finds the change within at least a day of `timeMs`. No zone changes its offset twice in three days. */
  changeNear(timeMs: number): OffsetChange {
    const day = Math.floor(timeMs / dayMs);
    const change = this.#changesByDay.get(day) ?? this.#changeBetween((day - 1) * dayMs, (day + 2) * dayMs);
    this.#changesByDay.set(day, change);
    return change;
  }

  #changeBetween(fromMs: number, toMs: number): OffsetChange {
    const [beforeMs, afterMs] = [this.#offsetAt(fromMs), this.#offsetAt(toMs)];
    if (beforeMs === afterMs) return { atMs: Infinity, beforeMs, afterMs };
    let [lowMs, highMs] = [fromMs, toMs];
    while (highMs - lowMs > 1) {
      const middleMs = Math.floor((lowMs + highMs) / 2);
      if (this.#offsetAt(middleMs) === beforeMs) lowMs = middleMs;
      else highMs = middleMs;
    }
    return { atMs: highMs, beforeMs, afterMs };
  }

  #offsetAt(timeMs: number): number {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(this.#format?.format(timeMs) ?? '') ?? [];
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  }
}
