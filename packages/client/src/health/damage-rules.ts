/** Turns the damage that nodes have found on their disks in the last hour, or that keeps a replica offline, into findings. */
import { abridged } from '@jackdaw/base';
import { utcTime, type HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

const outcomeTexts: ReadonlyMap<string, string> = new Map([
  ['repaired', 'it was repaired, and no records were lost there'],
  ['lost', 'this broker has lost records, which are gone unless another replica has them'],
  ['offline', 'it is offline on this broker until an operator intervenes'],
]);
/** A newer release may report other outcomes. */
const unknownOutcomeText = 'it is unknown whether records were lost';

export function damageFindings(reports: readonly NodeReport[]): HealthFinding[] {
  return reports.flatMap(({ nodeId, damage }) =>
    damage.map(({ outcome, foundMs, count, names }): HealthFinding => {
      const found = `broker ${nodeId} found damaged data in ${listOf(names, count)} at ${utcTime(foundMs)}`;
      const isOffline = outcome === 'offline';
      return {
        kind: 'damaged_data',
        impact: isOffline ? 'degraded' : 'warning',
        nodeId,
        problem: `${found}; ${outcomeTexts.get(outcome) ?? unknownOutcomeText}`,
        remedy: `read the log of broker ${nodeId} for the details, and ${isOffline ? 'follow its advice' : 'check its disk'}`,
      };
    }),
  );
}

/** A report leaves out the partitions of topics that the user may not describe. */
function listOf(names: readonly string[], count: number): string {
  if (names.length === 0) return count === 1 ? '1 partition' : `${count} partitions`;
  return abridged(names, names.length, { total: count });
}
