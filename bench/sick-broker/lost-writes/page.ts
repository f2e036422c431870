/** Formats the results of the lost-writes report as a Markdown page. */
import { cpus } from 'node:os';
import type { Result } from '../runner.ts';
import { count, formatTable, type Rows } from '../tables.ts';
import type { Fault } from './faults.ts';
import type { WriterResult } from './measure.ts';
import { periodMs } from './writers.ts';

export function formatPage(results: readonly Result<Fault, readonly WriterResult[]>[], release: string): string {
  const rows: Rows = new Map();
  for (const { side, fault, measurement } of results) {
    const set = (producer: string, cell: string): void => {
      const key = `${fault.title} | ${producer}`;
      rows.set(key, { ...rows.get(key), [side]: cell });
    };
    if (measurement === null) set('all', 'not measured');
    for (const writer of measurement ?? []) set(labelOf(writer), formatLosses(writer));
  }
  const sides = [...new Set(results.map(({ side }) => side))];
  return `# Lost writes

One run of \`node dist/bench/sick-broker/main.js --report lost-writes\` with Jackdaw ${release}.
The brokers and clients shared ${cpus().length} cores (${cpus()[0]?.model}), with Node.js ${process.versions.node}.

The acknowledged records that are lost although no broker dies. Three producers without idempotence write at the same time,
each ${1_000 / periodMs} records per second to each of three partitions. Every broker leads one partition and follows the others.
Only the restarts affect the active controller. Jackdaw acknowledges \`acks=1\` before replication here, as Kafka does.
That is \`jackdaw.acks1.mode=leader\`, and not its default.

Seconds are the writes of the partition that lost the most. Duplicates and errors are listed where there were any. Errors are
records whose failure reached the application, which do not count as lost.

${formatTable(['fault', 'producer'], sides, rows)}
`;
}

/** The lines that are printed as soon as a fault has been measured. */
export function formatProgress(writers: readonly WriterResult[]): string {
  return writers.map((writer) => `\n  ${labelOf(writer)}: ${formatLosses(writer)}`).join('');
}

function formatLosses({ acknowledged, lost, lostSeconds, duplicates, errors, hasLeaderChanged }: WriterResult): string {
  return [
    `${lost} of ${acknowledged} lost${lost > 0 ? ` (${lostSeconds.toFixed(2)} s)` : ''}`,
    ...(duplicates > 0 ? [count(duplicates, 'duplicate')] : []),
    ...(errors > 0 ? [count(errors, 'error')] : []),
    ...(hasLeaderChanged ? [] : ['no failover']),
  ].join('; ');
}

function labelOf({ client, acks }: WriterResult): string {
  return `${client}, \`acks=${acks}\``;
}
