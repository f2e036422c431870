/**
 * `jackdaw schedule list`: lists pending scheduled records in order of due time.
 */
import { listScheduledRecords } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { expectTopic } from '../../find-topic.ts';
import { integer } from '../../input/options.ts';
import { SilentBrokers } from '../../silent-brokers.ts';

const defaultLimit = 100;
const maxLimit = 10_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs.positional('topic', { type: 'string', describe: 'Only in this topic; default all' }).option('limit', {
      ...integer('limit', `The maximum number of records; default ${defaultLimit}`, { min: 1, max: maxLimit }),
      alias: 'n',
    }),
  run: async ({ topic, limit = defaultLimit }, context) => {
    const cluster = await context.connect();
    if (topic !== undefined) await expectTopic(cluster, topic);
    const silent = new SilentBrokers();
    const params = { limit, onSilent: silent.onSilent, ...(topic !== undefined && { topic }) };
    const rows = await listScheduledRecords(cluster, params);
    await context.out.listing({
      rows,
      columns: [
        { header: 'TOPIC', value: (row) => row.topic },
        { header: 'RECORD', align: 'right', value: (row) => `${row.partition}:${row.offset}` },
        { header: 'DUE', value: (row) => new Date(row.dueMs).toISOString() },
        { header: 'TARGET', value: (row) => (row.target === '' ? '(dead letters)' : row.target) },
        { header: 'DELIVER-ID', value: (row) => row.deliverId ?? '-' },
        { header: 'TRY', align: 'right', value: (row) => (row.attempt === 0 ? '-' : row.attempt) },
        { header: 'BYTES', align: 'right', value: (row) => row.sizeInBytes },
      ],
      name: (row) => `${row.partition}:${row.offset}`,
      whenEmpty: topic === undefined ? 'no pending records' : `no pending records in ${topic}`,
    });
    if (rows.length === limit) context.out.note(`showing the first ${limit}; use --limit to see more`);
    return silent.report(context.out, 'the pending records of the partitions that they lead');
  },
});
