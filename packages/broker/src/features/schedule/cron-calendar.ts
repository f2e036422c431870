/**
 * Finds the occurrences of a cron expression in a time zone. Croner parses the expression and matches local times.
 *
 * This file converts between local times and instants. Croner's own conversion drops a skipped time of `0-59/30 2 * * *`, and
 * takes 100 ms for one step of `* * 2 * * *` on such a day.
 */
import { LruMap, type ValidationError } from '@jackdaw/base';
import { cronMisreadingOf } from '@jackdaw/client';
import { maxAheadMs, type CronRepetition, type NextOccurrence } from '@jackdaw/schedule';
import { Cron } from 'croner';
import { TimeZone } from './time-zone.ts';

/** `sloppyRanges` accepts `0/15`, as Quartz and Spring do. A Cron without a callback starts no timer. */
const options = { utcOffset: 0, sloppyRanges: true };
/** A parsed expression takes about 80 KB. */
const parsed = new LruMap<string, Cron>(64);
const example = "such as '30 9 * * MON-FRI'";

/** Validates a repetition, and returns its first occurrence after `nowMs`. */
export function firstCronOccurrence({ cron, timeZone }: CronRepetition, nowMs: number): number | ValidationError {
  const zone = TimeZone.named(timeZone);
  if (zone === null) return `deliver-timezone: '${timeZone}' is not a known time zone; use an IANA name, such as Europe/Paris`;
  const count = cron.split(' ').length;
  const isNickname = /^@[a-z]+$/i.test(cron);
  // Croner would read text with a colon as a date.
  if (!isNickname && (count < 5 || count > 6 || !/^[\w *?,/#+-]+$/.test(cron))) {
    return `deliver-cron: '${cron}' is not a cron expression; use 5 fields, ${example}, or 6 with the seconds first`;
  }
  // Limit the years, or Croner would search thousands of them for an expression that never matches.
  const years = [nowMs - 86_400_000, nowMs + maxAheadMs].map((atMs) => new Date(atMs).getUTCFullYear()).join('-');
  let dueMs: number;
  try {
    const bounded = new Cron(isNickname ? cron : `${count === 5 ? '0 ' : ''}${cron} ${years}`, options);
    dueMs = occurrencesIn(zone, bounded, isHourly(cron))(nowMs);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return `deliver-cron: '${cron}' is not a cron expression ${example}: ${error.message.replace(/^CronPattern: /, '')}`;
  }
  if (dueMs <= nowMs + maxAheadMs) return dueMs;
  return `deliver-cron: '${cron}' matches no time in the next ${maxAheadMs / 86_400_000} days; check its day and month`;
}

/**
 * Throws if this broker does not know the time zone, which the broker that accepted the record did. The returned function throws
 * if Croner finds no further occurrence.
 */
export function cronOccurrences({ cron, timeZone }: CronRepetition): NextOccurrence {
  const zone = TimeZone.named(timeZone);
  if (zone === null) throw new Error(`this broker does not know the time zone ${timeZone}; upgrade its Node.js`);
  const pattern = parsed.get(cron) ?? new Cron(cron, options);
  parsed.set(cron, pattern);
  const next = occurrencesIn(zone, pattern, isHourly(cron));
  return (afterMs) => {
    const atMs = next(afterMs);
    if (!Number.isFinite(atMs)) throw new Error(`the cron expression '${cron}' has no further occurrence`);
    return atMs;
  };
}

/** Returns a warning with the next times if the schedule is probably a mistake, and otherwise null. */
export function cronWarningOf(repeat: CronRepetition, dueMs: number): string | null {
  const misreading = cronMisreadingOf(repeat.cron, repeat.timeZone);
  if (misreading === null || TimeZone.named(repeat.timeZone) === null) return misreading;
  const next = cronOccurrences(repeat);
  const times = [dueMs, next(dueMs), next(next(dueMs))].map((atMs) => new Date(atMs).toISOString());
  return `${misreading} The next times are ${times.join(', ')}.`;
}

/** Whether the expression matches every hour. It then keeps its pace when the clocks change. */
function isHourly(cron: string): boolean {
  return /^(?:@hourly|[*?]|\*\/1|0-23)$/i.test(cron.split(' ').at(-4) ?? cron);
}

/** The result returns Infinity if the pattern has no more matches. Local times are represented as if they were in UTC. */
function occurrencesIn(zone: TimeZone, pattern: Cron, keepsPace: boolean): NextOccurrence {
  const matchAfter = (localMs: number): number => pattern.nextRun(new Date(localMs))?.getTime() ?? Infinity;
  /** Returns the first instant after `afterMs` with this local time. For a skipped time, that is the end of the gap. */
  const instantOf = (localMs: number, afterMs: number): number => {
    if (localMs === Infinity) return Infinity;
    const change = zone.changeNear(localMs);
    const earlierMs = localMs - change.beforeMs;
    return earlierMs < change.atMs && earlierMs > afterMs ? earlierMs : Math.max(change.atMs, localMs - change.afterMs);
  };
  return (afterMs) => {
    const change = zone.changeNear(afterMs);
    if (afterMs >= change.atMs) {
      // If the clocks went back, the local times up to the change have already had their turn.
      const passedMs = keepsPace ? -Infinity : change.atMs - 1 + change.beforeMs;
      return instantOf(matchAfter(Math.max(afterMs + change.afterMs, passedMs)), afterMs);
    }
    const atMs = instantOf(matchAfter(afterMs + change.beforeMs), afterMs);
    if (!keepsPace || atMs < change.atMs || change.atMs === Infinity) return atMs;
    return instantOf(matchAfter(change.atMs - 1 + change.afterMs), change.atMs - 1);
  };
}
