/**
 * Formats a topic's retention settings for display.
 */
import type { TopicSettings } from '../host.ts';

const units = [
  { name: 'day', ms: 86_400_000 },
  { name: 'hour', ms: 3_600_000 },
  { name: 'minute', ms: 60_000 },
  { name: 'second', ms: 1_000 },
] as const;

export function retentionText({ retentionMs, retentionBytes, isCompacting }: TopicSettings): string {
  const parts = [
    ...(isCompacting ? ['compacted'] : []),
    ...(retentionMs >= 0 ? [durationText(retentionMs)] : []),
    ...(retentionBytes >= 0 ? [sizeText(retentionBytes)] : []),
  ];
  // Do not change the spelling `for ever`: API clients compare the field with this exact text.
  return parts.length === 0 ? 'for ever' : parts.join(', ');
}

function durationText(ms: number): string {
  const unit = units.find((one) => ms >= one.ms && ms % one.ms === 0);
  if (unit === undefined) return `${ms} ms`;
  const count = ms / unit.ms;
  return `${count} ${unit.name}${count === 1 ? '' : 's'}`;
}

/** Formats `retention.bytes`, which applies per partition. */
function sizeText(bytes: number): string {
  const names = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(names.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${names[power]} per partition`;
}
