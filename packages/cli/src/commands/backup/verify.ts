/** `jackdaw backup verify`: decrypts a restore point's metadata, and downloads and checks all of its records. */
import { configOptions, pointDataOf, pointFactsOf, pointOptions, withPoint } from '../../backup/backup-source.ts';
import { byteProgress } from '../../backup/byte-progress.ts';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { formatBytes } from '../../input/quantities.ts';
import { renderFacts } from '../../output/table.ts';

/** JSON output has all of them. */
const maxShownProblems = 20;

export const command = defineCommand({
  build: (yargs) => pointOptions(configOptions(yargs)),
  run: (args, context) =>
    withPoint(args, context, async (point) => {
      const { out } = context;
      const { topics, partitions, sizeBytes } = point.header;
      const problems = await (await fromBroker('verifyPoint'))(point, byteProgress(out, 'verified', sizeBytes));
      const { skipped } = point;
      const isIntact = problems.length === 0 && skipped.length === 0;
      const damage = problems.length > 0 ? `${problems.length} partition(s) are damaged` : 'a newer point is damaged';
      const shown = problems.slice(0, maxShownProblems);
      await out.sheet({
        data: { ...pointDataOf(point), topics, partitions, sizeBytes, isIntact, problems, skippedPoints: skipped },
        name: isIntact ? 'intact' : 'damaged',
        lines: (paint) =>
          renderFacts(
            [
              ...pointFactsOf(point),
              ['Content', `${topics} topic(s), ${partitions} partition(s), ${formatBytes(sizeBytes)}`],
              isIntact ? ['Result', 'intact', 'good'] : ['Result', damage, 'bad'],
              ...skipped.slice(0, maxShownProblems).map((problem) => ['Problem', problem, 'bad'] as const),
              ...shown.map(({ topic, partition, problem }) => ['Problem', `${topic}-${partition}: ${problem}`, 'bad'] as const),
            ],
            paint,
          ),
      });
      if (isIntact) return exitCodes.done;
      out.note(
        problems.length > 0
          ? 'unless the point has just expired, delete the corrupt objects: the cluster uploads missing records again'
          : `point ${point.header.sequence} is intact, and a restore would use it instead`,
      );
      return exitCodes.failed;
    }),
});
