/** `jackdaw backup status`: asks the cluster for its newest restore point and the problems of its backup. */
import { describeBackup, type BackupStatus } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { flag } from '../../input/options.ts';
import { formatBytes, formatDuration } from '../../input/quantities.ts';
import type { Tone } from '../../output/style.ts';
import { renderFacts } from '../../output/table.ts';

type Fact = readonly [name: string, value: string, tone?: Tone];

export const command = defineCommand({
  build: (yargs) => yargs.option('exit-code', flag('Exit with 1 unless there is a restore point and no problem')),
  run: async (args, context) => {
    const status = await describeBackup(await context.connect());
    const state = stateOf(status);
    await context.out.sheet({
      data: { state, ...status },
      name: state,
      lines: (paint) => renderFacts([['State', state, state === 'ok' ? 'good' : 'warn'], ...factsOf(status)], paint),
    });
    if (state === 'disabled') context.out.note('set jackdaw.backup.enable=true on every broker (docs/operate/backup.md)');
    return args['exit-code'] && state !== 'ok' ? exitCodes.failed : exitCodes.done;
  },
});

function stateOf({ isEnabled, problems, newestPoint }: BackupStatus): string {
  if (problems.length > 0) return 'failing';
  if (!isEnabled) return 'disabled';
  return newestPoint === null ? 'starting' : 'ok';
}

function factsOf(status: BackupStatus): Fact[] {
  const problems = status.problems.map((problem): Fact => ['Problem', problem, 'bad']);
  if (!status.isEnabled) return problems;
  const { newestPoint: newest, pendingPartitions } = status;
  const point = newest && `${newest.point}, at ${new Date(newest.timeMs).toISOString()} (${formatDuration(newest.ageMs)} ago)`;
  return [
    ['Store', status.store ?? 'unknown'],
    ['Backup', status.backupId ?? 'not created yet'],
    ['Leader', `broker ${status.leaderId}`],
    ['Newest point', point ?? 'none known'],
    ['Size', newest === null ? 'unknown' : formatBytes(newest.sizeBytes)],
    ['Interval', formatDuration(status.intervalMs)],
    ['Window', formatDuration(status.retentionMs)],
    ...((pendingPartitions ?? 0) > 0 ? [['Uploading', `${pendingPartitions} partition(s)`] as const] : []),
    ...problems,
  ];
}
