/** `jackdaw backup rehearse`: restores a point into a temporary directory, starts and checks it, and removes it again. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import type { OpenPoint } from '@jackdaw/broker';
import { removeTree } from '@jackdaw/log/system-files';
import {
  configOptions,
  pointDataOf,
  pointFactsOf,
  pointOptions,
  skipDamagedOption,
  stalePointProblem,
  withPoint,
} from '../../backup/backup-source.ts';
import { byteProgress } from '../../backup/byte-progress.ts';
import { warnOfMissing } from '../../backup/missing-records.ts';
import { rehearse, type RehearsalResult } from '../../backup/rehearsal.ts';
import { defineCommand } from '../../command.ts';
import { CommandError, exitCodes, UsageError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { formatBytes, formatDuration, parseDuration } from '../../input/quantities.ts';
import type { Output } from '../../output/output.ts';
import { renderFacts } from '../../output/table.ts';

export const command = defineCommand({
  build: (yargs) =>
    pointOptions(configOptions(yargs))
      .option('temp-dir', text('temp-dir', "A directory with room for one copy of all records. The default is the system's"))
      .option('start-timeout', text('start-timeout', 'How long the restored broker may take to start. The default is 5m'))
      .option('skip-damaged', skipDamagedOption),
  run: (args, context) => {
    const { out, signal } = context;
    const timeoutMs = parseDuration(args['start-timeout'] ?? '5m', '--start-timeout');
    return withPoint(args, context, async (point) => {
      const staleProblem = stalePointProblem(args, point);
      const directory = makeDirectory(args['temp-dir'] ?? tmpdir());
      try {
        out.note(`restoring point ${point.header.sequence} into ${directory}`);
        const result = await rehearse(point, {
          directory,
          skipsDamaged: args['skip-damaged'],
          timeoutMs,
          signal,
          onProgress: byteProgress(out, 'restored', point.header.sizeBytes),
          onLog: (line) => (out.isVerbose ? out.note(line.trimEnd()) : undefined),
        });
        const problems = [...(staleProblem === null ? [] : [staleProblem]), ...result.problems];
        return (await report(out, point, { ...result, problems })) ? exitCodes.done : exitCodes.failed;
      } catch (error) {
        if (signal.aborted) throw new CommandError('INTERRUPTED', 'the rehearsal was interrupted');
        if (!(error instanceof CommandError) || error.code !== 'NO_SPACE') throw error;
        throw new CommandError(error.code, error.message, { hint: 'choose a larger disk with --temp-dir', cause: error });
      } finally {
        removeTree(directory);
      }
    });
  },
});

function makeDirectory(parent: string): string {
  // The path becomes the value of log.dirs, which is split at commas.
  if (resolve(parent).includes(','))
    throw new UsageError(`--temp-dir: ${resolve(parent)} has a comma`, 'choose another directory');
  try {
    return mkdtempSync(join(resolve(parent), 'jackdaw-rehearsal-'));
  } catch (error) {
    throw new UsageError(`--temp-dir: ${errorMessageOf(error)}`, 'give a writable directory that exists');
  }
}

/** Resolves to whether the rehearsal has passed. */
async function report(out: Output, point: OpenPoint, result: RehearsalResult): Promise<boolean> {
  const { topics, partitions, sizeBytes } = point.header;
  const { groups, missing, restoreMs, startMs, checkMs } = result;
  const problems = [...point.skipped.map((problem) => `a newer point is damaged: ${problem}`), ...result.problems];
  const hasPassed = problems.length === 0 && missing.length === 0;
  const totalMs = restoreMs + startMs + checkMs;
  const phases = Object.entries({ restore: restoreMs, start: startMs, check: checkMs });
  const times = phases.map(([phase, ms]) => `${formatDuration(ms)} to ${phase}`).join(', ');
  warnOfMissing(out, missing);
  await out.sheet({
    data: { ...pointDataOf(point), topics, partitions, sizeBytes, ...result, problems, totalMs, hasPassed },
    name: hasPassed ? 'passed' : 'failed',
    lines: (paint) =>
      renderFacts(
        [
          ...pointFactsOf(point),
          ['Content', `${topics} topic(s), ${partitions} partition(s), ${groups} group(s), ${formatBytes(sizeBytes)}`],
          ['Time', `${formatDuration(totalMs)}: ${times}`],
          hasPassed ? ['Result', 'passed', 'good'] : ['Result', 'failed', 'bad'],
          ...(missing.length > 0 ? [['Problem', `${missing.length} range(s) of records are missing`, 'bad'] as const] : []),
          ...problems.map((problem) => ['Problem', problem, 'bad'] as const),
        ],
        paint,
      ),
  });
  return hasPassed;
}
