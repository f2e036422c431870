/**
 * `jackdaw transaction abort`: fences the producer of a transactional id, which aborts its open transaction. For a hanging
 * transaction that no coordinator knows about, writes the missing abort marker to the partition instead.
 */
import {
  abortHangingTransaction,
  abortTransaction,
  describeTransaction,
  fenceProducer,
  findHangingTransactions,
  type Cluster,
} from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { integer, text } from '../../input/options.ts';

interface TransactionStart {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
}

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', describe: 'The transactional id; its producer will be fenced' })
      .option('topic', text('topic', 'The topic of a hanging transaction, instead of an id'))
      .option('partition', { ...integer('partition', 'The partition of the hanging transaction', { min: 0 }), alias: 'p' })
      .option(
        'start-offset',
        integer('start-offset', 'The start offset of the hanging transaction, from `find-hanging`', { min: 0 }),
      ),
  run: async (args, context) => {
    const { id, topic, partition, 'start-offset': startOffset } = args;
    const parts = [topic, partition, startOffset].filter((part) => part !== undefined);
    if (id === undefined ? parts.length !== 3 : parts.length > 0) {
      throw new UsageError('which transaction?', 'specify a transactional id, or --topic, --partition and --start-offset');
    }
    const cluster = await context.connect();
    if (id !== undefined) return await abortOf(context, cluster, id);
    await abortAt(context, cluster, { topic, partition, startOffset } as TransactionStart);
  },
});

async function abortOf(context: Context, cluster: Cluster, id: string): Promise<void> {
  // Check that the id exists first, because fencing an unknown id would create it.
  const { state, timeoutMs, startedMs } = await describeTransaction(cluster, id);
  const fencing = `the producer of "${id}" at ${describeTarget(context, cluster)} will be fenced, and must be restarted`;
  const warning = `${fencing}; the records of any open transaction are discarded, so read_committed consumers never see them`;
  await confirm(context, { warning, answer: id });
  // The transaction may have ended while the prompt was open. With --yes, the user has seen none, and wants the producer fenced.
  if (context.globals.yes || state !== 'Ongoing' || startedMs === undefined) await fenceProducer(cluster, id, timeoutMs);
  else if (!(await abortTransaction(cluster, id, startedMs))) {
    throw new CommandError('TRANSACTION_ENDED', `the transaction of ${id} has already ended; its producer was not fenced`, {
      hint: 'see `jackdaw transaction list --state Ongoing`',
    });
  }
  context.out.note(
    state === 'Ongoing' ? `aborted the transaction of ${id}` : `${id} had no open transaction; its producer is fenced`,
  );
}

async function abortAt(context: Context, cluster: Cluster, { topic, partition, startOffset }: TransactionStart): Promise<void> {
  const hanging = await findHangingTransactions(cluster, { topics: [topic], olderThanMs: 0 });
  const found = hanging.find((one) => one.partition === partition && one.transactionStart === startOffset);
  if (found === undefined) {
    throw new CommandError('NOT_HANGING', `no hanging transaction starts at offset ${startOffset} of ${topic}-${partition}`, {
      hint: 'other open transactions are managed by a coordinator: see `jackdaw transaction list --state Ongoing`',
    });
  }
  const transaction = `the transaction at offset ${startOffset} of ${topic}-${partition} at ${describeTarget(context, cluster)}`;
  const warning = `the records of ${transaction} will be discarded, so read_committed consumers never see them`;
  await confirm(context, { warning, answer: topic });
  await abortHangingTransaction(cluster, found);
  context.out.note(`aborted the transaction at offset ${startOffset} of ${topic}-${partition}`);
}
