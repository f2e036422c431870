/**
 * Reports an object store that is missing or differs from the cluster's metadata. Records that stay unreadable until an operator
 * acts make the cluster unavailable, as an offline partition does. An outage of the store and a stopped backup are warnings.
 */
import type { HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

const faultRemedies: ReadonlyMap<string, string> = new Map([
  ['not_configured', 'set remote.log.storage.system.enable=true and jackdaw.store.url on every broker'],
  ['wrong_store', 'mount the store, or correct jackdaw.store.url; if the store is lost, see "Tiered storage" in the manual'],
  ['lost_manifest', "restore the manifests, which the broker's /health/ready names"],
]);

export function storeFindings(reports: readonly NodeReport[]): HealthFinding[] {
  const ahead = reports.find(({ foreignStoreObject }) => foreignStoreObject !== '');
  return [
    ...(ahead === undefined ? [] : [aheadFinding(ahead)]),
    ...reports.flatMap(({ nodeId, tierFaults }) => tierFaults.map((fault) => faultFinding(nodeId, fault))),
    ...reports.flatMap(({ nodeId, tierGaps }) => tierGaps.map((gap) => gapFinding(nodeId, gap))),
  ];
}

function faultFinding(nodeId: number, { cause, reason }: NodeReport['tierFaults'][number]): HealthFinding {
  return {
    kind: 'tier_unreadable',
    impact: cause === 'outage' ? 'warning' : 'unavailable',
    nodeId,
    problem: `broker ${nodeId} cannot read tiered records, so their consumers wait: ${reason}`,
    remedy: faultRemedies.get(cause) ?? "check the object store, and the broker's network and credentials",
  };
}

function aheadFinding({ foreignStoreObject: foreignObject, hasTier }: NodeReport): HealthFinding {
  return {
    kind: 'store_ahead',
    impact: hasTier ? 'unavailable' : 'warning',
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
    impact: 'unavailable',
    nodeId,
    problem: `the object store lacks offsets ${startOffset} to ${endOffset - 1} of ${name}, so their readers get a storage error`,
    remedy:
      topic === null
        ? 'find the partition with `jackdaw cluster health` as an administrator'
        : `restore the partition's objects, or give up these and all older records with \`${trim}\``,
  };
}
