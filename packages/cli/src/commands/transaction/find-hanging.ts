/**
 * `jackdaw transaction find-hanging`: finds transactions that are open in a partition but unknown to any coordinator, and so
 * will never end.
 */
import { findHangingTransactions } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { duration, namesFrom } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';

/** The default `transaction.max.timeout.ms`. Any older transaction should already have been aborted. */
const defaultAgeMs = 900_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Only in these topics; default all' })
      .option(
        'older-than',
        duration('older-than', 'Only transactions whose last record is older than this; default 15m, the maximum timeout'),
      ),
  run: async (args, context) => {
    const cluster = await context.connect();
    const named = namesFrom(args.topics, undefined);
    const topics = named.length > 0 ? named : (await cluster.fetchMetadata(null)).topics.map(({ name }) => name);
    const rows = await findHangingTransactions(cluster, { topics, olderThanMs: args['older-than'] ?? defaultAgeMs });
    await context.out.listing({
      rows,
      columns: [
        { header: 'TOPIC', value: (row) => row.topic },
        { header: 'PARTITION', align: 'right', value: (row) => row.partition },
        { header: 'START OFFSET', align: 'right', value: (row) => row.transactionStart },
        { header: 'PRODUCER ID', align: 'right', value: (row) => row.producerId },
        { header: 'EPOCH', align: 'right', value: (row) => row.producerEpoch },
        { header: 'LAST RECORD', value: (row) => new Date(row.lastTimestamp).toISOString() },
      ],
      name: (row) => `${row.topic}-${row.partition}`,
      whenEmpty: 'no hanging transactions',
    });
    const [first] = rows;
    if (first === undefined) return;
    const { topic, partition, transactionStart } = first;
    const abortOptions = `--topic ${shellQuote(topic)} --partition ${partition} --start-offset ${transactionStart}`;
    context.out.note(`to abort the first one: \`jackdaw transaction abort ${abortOptions}\``);
  },
});
