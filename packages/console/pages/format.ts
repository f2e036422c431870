/**
 * Pure functions that format numbers, sizes, times and client-supplied text for display. Values keep a similar width at any
 * magnitude, so that columns do not shift during live updates.
 */
import { formatBytes } from '@jackdaw/base/notation';

/** 1536 → `1.5 KiB`. A rate may have a fraction. */
export function bytes(count: number): string {
  return formatBytes(Math.round(count));
}

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

/** 1234567 → `1,234,567`. */
export function count(value: number): string {
  return whole.format(value);
}

/** Abbreviates a number for narrow spaces: 1234567 → `1.2 M`. */
export function short(value: number): string {
  const units = ['', ' k', ' M', ' G', ' T'];
  let scaled = Math.abs(value);
  let unit = 0;
  while (scaled >= 999.5 && unit < units.length - 1) {
    scaled /= 1000;
    unit++;
  }
  const text = scaled.toFixed(scaled < 10 && (unit > 0 || scaled % 1 !== 0) ? 1 : 0);
  return `${value < 0 ? '-' : ''}${text}${units[unit]}`;
}

/**
 * Formats a measured time: 850 → `850 ms`, 2400 → `2.4 s`, 90000 → `1 min 30 s`. A setting is shown with the CLI's
 * `formatDuration` instead, because users type that form.
 */
export function duration(ms: number): string {
  if (ms < 10 && ms % 1 !== 0) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  const seconds = ms / 1000;
  if (seconds < 60) return `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  const parts: readonly (readonly [number, string])[] = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'min'],
    [Math.floor(seconds) % 60, 's'],
  ];
  const first = parts.findIndex(([value]) => value > 0);
  return parts
    .slice(first, first + 2)
    .filter(([value]) => value > 0)
    .map(([value, unit]) => `${value} ${unit}`)
    .join(' ');
}

/** Formats a relative time, such as `12 s ago`. Callers show the exact time in a tooltip. */
export function ago(at: number, now: number): string {
  const seconds = Math.round((now - at) / 1000);
  if (seconds < 2) return 'just now';
  const units: readonly (readonly [number, string])[] = [
    [86_400, 'd'],
    [3600, 'h'],
    [60, 'min'],
    [1, 's'],
  ];
  const [length, unit] = units.find(([one]) => seconds >= one) ?? [1, 's'];
  return `${Math.floor(seconds / length)} ${unit} ago`;
}

const clockFormat = new Intl.DateTimeFormat('sv', {
  year: 'numeric',
  month: '2-digit',
  day: '2-digit',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
});

/** Formats a timestamp as `2026-12-22 01:02:03.456 UTC+1`, in the browser's time zone. */
export function exactTime(at: number): string {
  return isTime(at) ? `${localTime(at)} ${zoneAt(at)}` : String(at);
}

/** Like `exactTime`, but without the zone, which the caller must show nearby. */
export function localTime(at: number): string {
  return isTime(at) ? clockFormat.format(at).replace(',', '.') : String(at);
}

/** Formats a timestamp for a `datetime-local` input. Returns an empty text for an invalid time. */
export function inputTime(at: number): string {
  return isTime(at) ? localTime(at).slice(0, 19).replace(' ', 'T') : '';
}

/** The browser's offset from UTC at that time, such as `UTC`, `UTC-5` or `UTC+5:30`. For an invalid time, the current offset. */
export function zoneAt(at: number): string {
  const minutes = -Math.round(new Date(isTime(at) ? at : Date.now()).getTimezoneOffset());
  if (minutes === 0) return 'UTC';
  const [hours, rest] = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
  return `UTC${minutes < 0 ? '-' : '+'}${hours}${rest === 0 ? '' : `:${String(rest).padStart(2, '0')}`}`;
}

function isTime(at: number): boolean {
  return Math.abs(at) < 8.64e15;
}

/** Matches control and bidirectional formatting characters, except whitespace and the joiners that scripts and emojis need. */
const hidden = /(?![\t\n\r\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * Escapes invisible characters in client-supplied text. Control characters would not be displayed, and bidirectional overrides
 * could make one name look like another.
 */
export function visible(text: string): string {
  return text.replaceAll(hidden, (character) => {
    const code = character.codePointAt(0) ?? 0;
    return code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}

/** Like `visible`, but also escapes line breaks and tabs so that the text stays on one line. */
export function visibleLine(text: string): string {
  return visible(text).replaceAll(/[\t\n\r]/g, (character) => (character === '\n' ? '\\n' : character === '\t' ? '\\t' : '\\r'));
}

/** `1 partition`, `2 partitions`. */
export function plural(value: number, noun: string, many = `${noun}s`): string {
  return `${count(value)} ${value === 1 ? noun : many}`;
}

/** The maximum number of partition ranges to list. Further ranges are replaced by an ellipsis. */
const maxRanges = 6;

/** Formats partitions as ranges, such as `orders 0–2, payments 0`. */
export function partitionRanges(partitions: readonly { readonly topic: string; readonly partition: number }[]): string {
  const ranges: { topic: string; first: number; last: number }[] = [];
  const sorted = partitions.toSorted((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  for (const { topic, partition } of sorted) {
    const before = ranges.at(-1);
    if (before?.topic === topic && partition === before.last + 1) before.last = partition;
    else ranges.push({ topic, first: partition, last: partition });
  }
  const shown = ranges
    .slice(0, maxRanges)
    .map(({ topic, first, last }) => `${visibleLine(topic)} ${first === last ? first : `${first}–${last}`}`);
  return `${shown.join(', ')}${ranges.length > maxRanges ? ', …' : ''}`;
}
