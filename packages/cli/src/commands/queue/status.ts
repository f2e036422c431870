/**
 * `jackdaw queue status`: shows the waiting, in-flight, delayed, repeating and dead jobs of one queue or of all.
 */
import { pushAll } from '@jackdaw/base';
import {
  describeQueue,
  describeQueueSupport,
  listQueues,
  type CountName,
  type FlagName,
  type QueueStatus,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { shellQuote } from '../../invocation.ts';
import type { Column } from '../../output/table.ts';

const headers: ReadonlyMap<CountName, string> = new Map([
  ['waiting', 'WAITING'],
  ['inFlight', 'IN-FLIGHT'],
  ['delayed', 'DELAYED'],
  ['repeating', 'REPEATING'],
  ['dead', 'DEAD'],
  ['lag', 'LAG'],
  ['workers', 'WORKERS'],
]);
const maxConcurrentQueues = 16;

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', describe: 'Only this queue; default all' }),
  run: async ({ name }, context) => {
    const { out } = context;
    const cluster = await context.connect({ withCodecs: true });
    const support = await describeQueueSupport(cluster);
    const names = name === undefined ? await listQueues(cluster) : [name];
    const rows: QueueStatus[] = [];
    for (let start = 0; start < names.length; start += maxConcurrentQueues) {
      const some = names.slice(start, start + maxConcurrentQueues);
      pushAll(rows, await Promise.all(some.map((one) => describeQueue(cluster, one, support))));
    }
    await out.listing({
      rows,
      columns: [
        { header: 'QUEUE', value: (row) => row.name },
        ...Array.from(headers, ([count, header]) => columnOf(count, header)),
        { header: 'STATE', value: stateOf, tone: stateTone },
      ],
      name: (row) => row.name,
      whenEmpty: 'found no queues, but ACLs can hide them; try `jackdaw queue status NAME`, or `jackdaw queue create NAME`',
    });
    for (const row of rows) {
      if (row.missingTopics !== undefined) {
        const remedy = `run \`jackdaw queue create ${shellQuote(row.name)}\` to add what is missing`;
        out.warn(`queue "${row.name}" lacks the topic(s) ${row.missingTopics.join(', ')}; ${remedy}`);
      }
      for (const { counts, reason, isFailure } of row.unknown) {
        const text = `${row.name}: ${[...new Set(counts.map(headerOf))].join(', ')} unknown: ${reason}`;
        if (isFailure) out.warn(text);
        else out.note(text);
      }
    }
    return rows.some(({ unknown }) => unknown.some(({ isFailure }) => isFailure)) ? exitCodes.partial : exitCodes.done;
  },
});

function headerOf(field: CountName | FlagName): string | undefined {
  return field === 'paused' || field === 'ordered' ? 'STATE' : headers.get(field);
}

function stateOf({ paused, ordered, missingTopics }: QueueStatus): string {
  if (missingTopics !== undefined) return paused === true ? 'incomplete, paused' : 'incomplete';
  if (paused === null) return 'unknown';
  return `${paused ? 'paused' : 'active'}${ordered === true ? ', ordered' : ''}`;
}

function stateTone({ paused, missingTopics }: QueueStatus): 'bad' | 'dim' | 'warn' | 'plain' {
  if (missingTopics !== undefined) return 'bad';
  return paused === null ? 'dim' : paused ? 'warn' : 'plain';
}

function columnOf(count: CountName, header: string): Column<QueueStatus> {
  return {
    header,
    align: 'right',
    value: (row) => row[count] ?? 'unknown',
    tone: (row) => (row[count] === null ? 'dim' : count === 'dead' && row.dead !== 0 ? 'warn' : 'plain'),
  };
}
