/**
 * `jackdaw queue update`: changes the given settings of a queue.
 */
import { updateQueue } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { settingOptions, settingsOf } from '../../queue/setting-options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'The queue' })
      .options(settingOptions)
      .option('dry-run', flag('Show the changes without applying them')),
  run: async (args, context) => {
    const { name, 'dry-run': isDryRun } = args;
    const options = { ...settingsOf(args), partitions: undefined, replicationFactor: undefined };
    if (Object.values(options).every((value) => value === undefined)) {
      throw new UsageError('no setting was given', 'see `jackdaw queue update --help`');
    }
    const cluster = await context.connect();
    const plan = await updateQueue(cluster, name, options, { isDryRun: true });
    const shortened = plan.filter(({ key, before, after }) => key === 'retention.ms' && limitOf(after) < limitOf(before));
    if (shortened.length > 0 && !isDryRun) {
      const topics = shortened.map((change) => change.name).join(', ');
      const warning = `the shorter retention will delete older records of ${topics} at ${describeTarget(context, cluster)}`;
      await confirm(context, { warning, answer: name });
    }
    await context.out.listing({
      rows: isDryRun ? plan : await updateQueue(cluster, name, options),
      columns: [
        { header: 'NAME', value: (row) => row.name },
        { header: 'TYPE', value: (row) => row.type },
        { header: 'CONFIG', value: (row) => row.key },
        { header: 'BEFORE', value: (row) => row.before },
        { header: 'AFTER', value: (row) => row.after, tone: () => 'accent' },
      ],
      name: (row) => row.key,
      whenEmpty: `${name} already has these settings`,
    });
    if (isDryRun) context.out.note('dry run: nothing was changed');
  },
});

function limitOf(retentionMs: string): number {
  return Number(retentionMs) < 0 ? Infinity : Number(retentionMs);
}
