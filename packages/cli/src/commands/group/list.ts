/**
 * `jackdaw group list`: lists the groups of all coordinators, with their lag.
 */
import { describeGroupLag, listGroups } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { repeatedOrBare } from '../../input/options.ts';
import { listLags, stuckAfterOption } from '../../lag/group-lags.ts';
import { lagFieldsOf, noHistoryWarning, reportWarning, secondsText, trendCell } from '../../lag/lag-output.ts';
import { kafkaGroupList } from '../../output/kafka-groups.ts';
import { SilentBrokers } from '../../silent-brokers.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('state', repeatedOrBare('Only groups in this state, such as Stable or Empty'))
      .option('type', repeatedOrBare('Only groups of this type: classic, consumer, share, streams'))
      .option('stuck-after', stuckAfterOption),
  run: async (args, context) => {
    const split = (list: readonly string[] | undefined): string[] => (list ?? []).flatMap((one) => one.split(','));
    const silent = new SilentBrokers();
    const filter = { states: split(args.state), types: split(args.type), onSilent: silent.onSilent };
    const cluster = await context.connect();
    const groups = await listGroups(cluster, filter);
    const showsLag = groups.length > 0 && context.out.format !== 'name' && context.out.format !== 'kafka';
    const measured = showsLag ? await listLags(cluster, groups, args['stuck-after']) : null;
    if (measured?.isFromBrokers === false && args['stuck-after'] !== undefined) context.out.warn(noHistoryWarning);
    const rows = groups.map((group) => {
      const lag = measured?.lags.get(group.groupId);
      return { ...group, totalLag: lag?.lag ?? null, ...lagFieldsOf(lag) };
    });
    await context.out.listing({
      rows,
      columns: [
        { header: 'GROUP', value: (row) => row.groupId },
        { header: 'STATE', value: (row) => row.state, tone: (row) => (row.state === 'Stable' ? 'good' : 'plain') },
        { header: 'TYPE', value: (row) => row.type },
        { header: 'PROTOCOL', value: (row) => row.protocolType },
        { header: 'COORDINATOR', align: 'right', value: (row) => row.coordinatorId },
        { header: 'LAG', align: 'right', value: (row) => row.totalLag },
        { header: 'TIME LAG', align: 'right', value: (row) => secondsText(row.lagSeconds) },
        { header: 'TREND', value: trendCell, tone: (row) => (row.trend === 'growing' ? 'warn' : 'plain') },
        {
          header: 'CATCH-UP',
          align: 'right',
          value: ({ trend, catchUpSeconds }) => (trend === 'shrinking' ? secondsText(Math.ceil(catchUpSeconds ?? 0)) : null),
        },
        {
          header: 'WARNINGS',
          value: (row) => row.warnings.join(','),
          tone: (row) => (row.warnings.length > 0 ? 'warn' : 'plain'),
        },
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
    for (const { groupId } of rows.filter(({ warnings }) => warnings.includes('pending-replay'))) {
      // The list has only totals, and the command that confirms a replay names partitions.
      const lag = await describeGroupLag(cluster, groupId);
      if (lag?.warnings.includes('pending-replay') === true) reportWarning(context.out, lag, 'pending-replay');
    }
    return silent.report(context.out, 'the groups that they coordinate');
  },
});
