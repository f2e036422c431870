/**
 * `jackdaw group list`: lists the groups of all coordinators.
 */
import { listGroups } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { repeatedOrBare } from '../../input/options.ts';
import { kafkaGroupList } from '../../output/kafka-groups.ts';
import { SilentBrokers } from '../../silent-brokers.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('state', repeatedOrBare('Only groups in this state, such as Stable or Empty'))
      .option('type', repeatedOrBare('Only groups of this type: classic, consumer, share, streams')),
  run: async (args, context) => {
    const split = (list: readonly string[] | undefined): string[] => (list ?? []).flatMap((one) => one.split(','));
    const silent = new SilentBrokers();
    const filter = { states: split(args.state), types: split(args.type), onSilent: silent.onSilent };
    const rows = await listGroups(await context.connect(), filter);
    await context.out.listing({
      rows,
      columns: [
        { header: 'GROUP', value: (row) => row.groupId },
        { header: 'STATE', value: (row) => row.state, tone: (row) => (row.state === 'Stable' ? 'good' : 'plain') },
        { header: 'TYPE', value: (row) => row.type },
        { header: 'PROTOCOL', value: (row) => row.protocolType },
        { header: 'COORDINATOR', align: 'right', value: (row) => row.coordinatorId },
      ],
      name: (row) => row.groupId,
      kafka: () =>
        kafkaGroupList(rows, {
          hasTypes: args.type !== undefined,
          hasStates: args.state !== undefined,
          isOfShares: filter.types.join().toLowerCase() === 'share',
        }),
      whenEmpty: args.state === undefined && args.type === undefined ? 'no groups' : 'no groups match that state and type',
    });
    return silent.report(context.out, 'the groups that they coordinate');
  },
});
