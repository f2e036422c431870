/**
 * Kills a process or cuts a machine's power while the log cleaner is replacing old segments with a compacted file (B15).
 */
import { dataDirectory, type SimNode } from '../node/sim-node.ts';
import { compactedTopic } from '../workload/plan.ts';
import type { FaultContext } from './context.ts';
import { killWithin } from './process-faults.ts';
import { when } from './scenario.ts';

const directory = `${dataDirectory}/${compactedTopic}-0`;
/** An upper bound on the number of disk calls needed to finish the compacted file and swap it in. */
const calls = 24;

export function cutCompaction(context: FaultContext): void {
  let found: SimNode | undefined;
  when(context, {
    pollMs: 1,
    isDue: () => (found = context.cluster.running.find(isCompacting)) !== undefined,
    onDue: () => {
      if (found !== undefined) killWithin(context, found, calls);
    },
  });
}

function isCompacting({ services, disk }: SimNode): boolean {
  const isThere = services?.logManager.get(compactedTopic, 0) !== undefined;
  return isThere && disk.list(directory).some((name) => name.endsWith('.cleaned'));
}
