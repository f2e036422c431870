/**
 * Reports an object store that differs from the cluster's metadata, and gives the command that accepts the loss. These are only
 * warnings, because stopping a broker makes neither of them worse.
 */
import type { HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

export function storeFindings(reports: readonly NodeReport[]): HealthFinding[] {
  const ahead = reports.find(({ foreignStoreObject }) => foreignStoreObject !== '');
  return [
    ...(ahead === undefined ? [] : [aheadFinding(ahead.foreignStoreObject)]),
    ...reports.flatMap(({ nodeId, tierGaps }) => tierGaps.map((gap) => gapFinding(nodeId, gap))),
  ];
}

function aheadFinding(foreignObject: string): HealthFinding {
  return {
    kind: 'store_ahead',
    impact: 'warning',
    nodeId: null,
    problem: `the object store is ahead of the cluster's metadata (${foreignObject}), so tiering and the backup have stopped`,
    remedy: 'if the disks were rolled back, and no other copy of this cluster uses the store, run `jackdaw cluster claim-store`',
  };
}

function gapFinding(nodeId: number, { topic, partition, startOffset, endOffset }: NodeReport['tierGaps'][number]): HealthFinding {
  const name = topic === null ? 'a partition' : `${topic}-${partition}`;
  const trim = `jackdaw topic trim ${topic}:${partition} --before-offset ${endOffset}`;
  return {
    kind: 'tier_gap',
    impact: 'warning',
    nodeId,
    problem: `the object store lacks offsets ${startOffset} to ${endOffset - 1} of ${name}, so their readers get a storage error`,
    remedy:
      topic === null
        ? 'find the partition with `jackdaw cluster health` as an administrator'
        : `restore the partition's objects, or give up these and all older records with \`${trim}\``,
  };
}
