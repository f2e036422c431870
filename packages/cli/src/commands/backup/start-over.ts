/** `jackdaw backup start-over`: accepts that the cluster's restore points are lost, and lets the backup begin again. */
import { describeBackup } from '@jackdaw/client';
import { startBackupOver } from '../../backup/alter-store.ts';
import { defineCommand } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const cluster = await context.connect();
    const { arePointsMissing, store, backupId } = await describeBackup(cluster);
    if (!arePointsMissing) {
      throw new CommandError('POINTS_NOT_MISSING', 'the backup does not report that its restore points are missing', {
        hint: 'see its state with `jackdaw backup status`',
      });
    }
    const warning =
      `the backup of ${describeTarget(context, cluster)} will start over in ${store}, without its earlier restore points. ` +
      'If that is a directory, check first that its volume is mounted';
    await confirm(context, { warning, answer: 'yes' });
    await startBackupOver(cluster);
    const text = 'the backup starts over; `jackdaw backup status` shows its progress';
    await context.out.sheet({ data: { backupId, store }, name: backupId ?? '', lines: () => [text] });
    return exitCodes.done;
  },
});
