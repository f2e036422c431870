/** `jackdaw backup verify`: decrypts a restore point's metadata, and downloads and checks all of its records. */
import {
  configOptions,
  pointDataOf,
  pointFactsOf,
  pointOptions,
  stalePointProblem,
  withPoint,
} from '../../backup/backup-source.ts';
import { byteProgress } from '../../backup/byte-progress.ts';
import { describeMissing } from '../../backup/missing-records.ts';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { formatBytes } from '../../input/quantities.ts';
import { renderFacts } from '../../output/table.ts';

/** The most problems that text output lists. JSON output lists all of them. */
const maxShownProblems = 20;

const advice =
  'keep these objects, because they may hold the only copy of other, intact records. `jackdaw restore --skip-damaged` restores ' +
  'everything else. While the cluster still has the records, it can repair them: see "Damaged objects" in docs/operate/backup.md';

export const command = defineCommand({
  build: (yargs) => pointOptions(configOptions(yargs)),
  run: (args, context) =>
    withPoint(args, context, async (point) => {
      const { out } = context;
      const { topics, partitions, sizeBytes } = point.header;
      const staleProblem = stalePointProblem(args, point);
      const isStale = staleProblem !== null;
      const ranges = await (await fromBroker('verifyPoint'))(point, byteProgress(out, 'verified', sizeBytes));
      const missing = ranges.map(({ topic, partition, startOffset, endOffset, problem }) => ({
        topic,
        partition,
        startOffset,
        endOffset,
        problem,
      }));
      const problems = ranges
        .filter(({ topic, partition }, i) => topic !== ranges[i - 1]?.topic || partition !== ranges[i - 1]?.partition)
        .map(({ topic, partition, problem }) => ({ topic, partition, problem }));
      const { skipped } = point;
      const isIntact = problems.length === 0 && skipped.length === 0;
      const damage = problems.length > 0 ? `${problems.length} partition(s) are damaged` : 'a newer point is damaged';
      const shown = ranges.slice(0, maxShownProblems).map(describeMissing);
      if (ranges.length > shown.length) shown.push(`… and ${ranges.length - shown.length} more; -o json lists them all`);
      const verdict = isStale ? 'stale' : 'intact';
      await out.sheet({
        data: {
          ...pointDataOf(point),
          topics,
          partitions,
          sizeBytes,
          isIntact,
          isStale,
          problems,
          missing,
          skippedPoints: skipped,
        },
        name: isIntact ? verdict : 'damaged',
        lines: (paint) =>
          renderFacts(
            [
              ...pointFactsOf(point),
              ['Content', `${topics} topic(s), ${partitions} partition(s), ${formatBytes(sizeBytes)}`],
              ['Result', isIntact ? verdict : damage, isIntact && !isStale ? 'good' : 'bad'],
              ...(isStale ? [['Problem', staleProblem, 'bad'] as const] : []),
              ...skipped.slice(0, maxShownProblems).map((problem) => ['Problem', problem, 'bad'] as const),
              ...shown.map((problem) => ['Problem', problem, 'bad'] as const),
            ],
            paint,
          ),
      });
      if (isIntact) return isStale ? exitCodes.failed : exitCodes.done;
      out.note(problems.length > 0 ? advice : `point ${point.header.sequence} is intact, and a restore would use it instead`);
      return exitCodes.failed;
    }),
});
