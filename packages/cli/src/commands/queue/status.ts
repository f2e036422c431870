/**
 * `jackdaw queue status`: shows the waiting, in-flight, delayed and dead jobs of one queue or of all.
 */
import { pushAll } from '@jackdaw/base';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import type { Column } from '../../output/table.ts';
import { describeQueueSupport } from '../../queue/create-queue.ts';
import { describeQueue, listQueues, type CountName, type QueueStatus } from '../../queue/queue-status.ts';

const headers: ReadonlyMap<CountName, string> = new Map([
  ['waiting', 'WAITING'],
  ['inFlight', 'IN-FLIGHT'],
  ['delayed', 'DELAYED'],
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
    const { isJackdaw } = await describeQueueSupport(cluster);
    const names = name === undefined ? await listQueues(cluster) : [name];
    const rows: QueueStatus[] = [];
    for (let start = 0; start < names.length; start += maxConcurrentQueues) {
      const some = names.slice(start, start + maxConcurrentQueues);
      pushAll(rows, await Promise.all(some.map((one) => describeQueue(cluster, one, isJackdaw))));
    }
    await out.listing({
      rows,
      columns: [
        { header: 'QUEUE', value: (row) => row.name },
        ...Array.from(headers, ([count, header]) => columnOf(count, header)),
      ],
      name: (row) => row.name,
      whenEmpty: 'found no queues, but ACLs can hide them; try `jackdaw queue status NAME`, or `jackdaw queue create NAME`',
    });
    for (const row of rows) {
      for (const { counts, reason, isFailure } of row.unknown) {
        const text = `${row.name}: ${counts.map((count) => headers.get(count)).join(', ')} unknown: ${reason}`;
        if (isFailure) out.warn(text);
        else out.note(text);
      }
    }
    return rows.some(({ unknown }) => unknown.some(({ isFailure }) => isFailure)) ? exitCodes.partial : exitCodes.done;
  },
});

function columnOf(count: CountName, header: string): Column<QueueStatus> {
  return {
    header,
    align: 'right',
    value: (row) => row[count] ?? 'unknown',
    tone: (row) => (row[count] === null ? 'dim' : count === 'dead' && row.dead !== 0 ? 'warn' : 'plain'),
  };
}
