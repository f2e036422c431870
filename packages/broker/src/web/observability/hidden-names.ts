/**
 * Removes the series that name topics, groups, users or clients from a page of metrics, and reports that in a series of its own.
 *
 * It filters the rendered text, because all scrapers share one page, and the page of several brokers comes from other processes.
 */
import { Buffer } from 'node:buffer';
import { setImmediate } from 'node:timers/promises';

/** The labels whose values no client chooses. A series with any other label is hidden, so a new label is private by default. */
export const publicLabels: ReadonlySet<string> = new Set([
  'ackType',
  'api',
  'application',
  'broker',
  'broker_id',
  'broker_instance',
  'current_state',
  'detail',
  'domain',
  'effect',
  'error',
  'error_name',
  'impact',
  'key',
  'kind',
  'le',
  'listener',
  'logDirectory',
  'major',
  'minor',
  'name',
  'outcome',
  'patch',
  'protocol',
  'quantile',
  'reason',
  'request',
  'space',
  'spent',
  'state',
  'status',
  'type',
  'version',
  'work',
  'workaround',
]);

const gaugeName = 'jackdaw_metrics_names_hidden';
/** The most text that is filtered in one event-loop turn. */
const sliceBytes = 64 * 1024;
const lineFeed = 0x0a;

/** Yields the page for one caller. `hiddenBecause` is null if the caller may see names. */
export async function* pageFor(page: AsyncIterable<Buffer>, hiddenBecause: string | null): AsyncGenerator<Buffer> {
  yield Buffer.from(
    `# HELP ${gaugeName} Whether this response omits the series that name topics, groups, users or clients\n` +
      `# TYPE ${gaugeName} gauge\n` +
      (hiddenBecause === null ? `${gaugeName} 0\n` : `# Names are hidden: ${hiddenBecause}\n${gaugeName} 1\n`),
  );
  yield* hiddenBecause === null ? page : withoutNames(page);
}

async function* withoutNames(page: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const bytes of page) {
    for (let start = 0; start < bytes.length; start += sliceBytes) {
      const text = Buffer.concat([rest, bytes.subarray(start, start + sliceBytes)]);
      const end = text.lastIndexOf(lineFeed) + 1;
      rest = text.subarray(end);
      yield Buffer.from(text.toString('utf8', 0, end).split('\n').filter(isPublicLine).join('\n'));
      await setImmediate();
    }
  }
  if (isPublicLine(rest.toString())) yield rest;
}

function isPublicLine(line: string): boolean {
  const start = line.indexOf('{');
  if (start < 0 || line.startsWith('#')) return true;
  const label = /(\w+)="(?:[^"\\]|\\.)*",?/y;
  label.lastIndex = start + 1;
  while (line[label.lastIndex] !== '}') {
    if (!publicLabels.has(label.exec(line)?.[1] ?? '')) return false;
  }
  return true;
}
