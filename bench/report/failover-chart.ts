/**
 * Renders a failover from the producer's point of view as SVG, with a line for each acknowledged record. The colours follow the
 * reader's light or dark theme, and the background is transparent.
 */
import { currentRelease } from './releases.ts';

export interface Failover {
  readonly killed: number;
  readonly newLeader: number;
  readonly gapMs: number;
  /** The acknowledgement times relative to the kill. Earlier ones are negative. */
  readonly acksMs: readonly number[];
  /** The time span shown on each side of the kill. */
  readonly shownMs: number;
  readonly recordsPerSecond: number;
}

const width = 760;
const height = 132;
const left = 12;
const lines = { top: 40, bottom: 84 };
const ticks = 4;

export function renderFailover(failover: Failover): string {
  const { acksMs, killed, newLeader, shownMs, recordsPerSecond } = failover;
  const x = (atMs: number): number => Math.round((left + ((atMs + shownMs) / (2 * shownMs)) * (width - 2 * left)) * 10) / 10;
  const next = acksMs.find((atMs, i) => i > 0 && atMs - (acksMs[i - 1] ?? 0) >= failover.gapMs - 0.5);
  const back = x(next ?? failover.gapMs);
  const victim = `kill -9 of broker ${killed}, the leader`;
  const duration = `${Math.round(failover.gapMs)} ms`;
  const title = `The leader is killed, and ${duration} later the next record is acknowledged`;
  const legend = `Jackdaw ${currentRelease}. Each line is an acknowledged record; ${recordsPerSecond} are sent each second.`;
  const marks = Array.from({ length: ticks + 1 }, (_, i) => ((2 * i) / ticks - 1) * shownMs);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${title}</title>`,
    `<style>${styles}</style>`,
    `<path class="ack" d="${acksMs.map((atMs) => `M${x(atMs)} ${lines.top}V${lines.bottom}`).join('')}"/>`,
    `<path class="kill" d="M${x(0)} ${lines.top - 10}V${lines.bottom + 6}"/>`,
    `<text class="killed" x="${x(0) - 6}" y="${lines.top - 14}" text-anchor="end">${victim}</text>`,
    `<text class="new" x="${back}" y="${lines.top - 14}">broker ${newLeader} leads, after ${duration}</text>`,
    ...marks.map((atMs) => {
      const anchor = atMs === -shownMs ? 'start' : atMs === shownMs ? 'end' : 'middle';
      const seconds = String(atMs / 1000).replace('-', '−');
      return `<text class="tick" x="${x(atMs)}" y="${lines.bottom + 18}" text-anchor="${anchor}">${seconds} s</text>`;
    }),
    `<text class="tick" x="${left}" y="${height - 8}">${legend}</text>`,
    '</svg>',
    '',
  ].join('\n');
}

const styles =
  'text{font-family:system-ui,sans-serif;font-size:13px;fill:#24292f}.tick{font-size:12px;fill:#57606a}' +
  '.ack{stroke:#0b62c4;stroke-width:1.4}.kill{stroke:#c4320a;stroke-width:2}.killed{fill:#c4320a}.new{fill:#0a7d4f}' +
  '@media (prefers-color-scheme: dark){text{fill:#e6edf3}.tick{fill:#9da7b3}' +
  '.ack{stroke:#6cb2ff}.kill{stroke:#ff8c69}.killed{fill:#ff8c69}.new{fill:#56d39b}}';
