/** `jackdaw cluster claim-store`: lets a cluster whose disks were rolled back take over its objects in the store. */
import { claimStore, isStoreAhead } from '../../backup/alter-store.ts';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const cluster = await context.connect();
    const isClaimed = await isStoreAhead(cluster);
    if (isClaimed) {
      const warning =
        `${describeTarget(context, cluster)} will take over its object store, and give up the tiered records that are newer ` +
        'than its disks. If another copy of this cluster uses the store, that copy loses them';
      await confirm(context, { warning, answer: 'yes' });
      await claimStore(cluster);
    }
    const text = isClaimed ? 'the store is claimed' : "the store is not ahead of the cluster's metadata; nothing was changed";
    await context.out.sheet({ data: { isClaimed }, name: isClaimed ? 'claimed' : 'unchanged', lines: () => [text] });
    return exitCodes.done;
  },
});
