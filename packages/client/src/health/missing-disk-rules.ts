/** Turns the disks that are no longer configured, but hold the last replicas of partitions, into findings. */
import { abridged } from '@jackdaw/base';
import type { HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

export function missingDiskFindings(reports: readonly NodeReport[]): HealthFinding[] {
  return reports.flatMap(({ nodeId, missingDisks }) =>
    missingDisks.map(({ path, partitionCount, partitions }): HealthFinding => {
      const names = partitions.map(({ topicName, partition }) => `${topicName}-${partition}`);
      const held =
        names.length === 0 ? `${partitionCount} offline partition(s)` : abridged(names, names.length, { total: partitionCount });
      // Without a list, the command names all offline partitions before it asks for confirmation.
      const selected =
        names.length === partitionCount ? partitions.map(({ topicName, partition }) => `${topicName}:${partition}`) : [];
      const command = ['jackdaw partition elect', ...selected, '--unclean'].join(' ');
      return {
        kind: 'missing_disk',
        impact: 'unavailable',
        nodeId,
        problem: `${path} is no longer in log.dirs of broker ${nodeId}, but holds ${held}`,
        remedy: `add ${path} to log.dirs and restart broker ${nodeId}, or give up the records there with \`${command}\``,
      };
    }),
  );
}
