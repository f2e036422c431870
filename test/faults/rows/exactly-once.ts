/**
 * A fault row that kills brokers and copier programs with SIGKILL while the copiers transactionally copy the workload's topic.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import { Copiers } from '../copy/copiers.ts';
import type { FaultRun } from '../fault-run.ts';
import type { FaultRow, PreparedRow, ActiveFaultHandle } from '../row.ts';
import { anyBroker } from './victims.ts';

const copies = 'copies';
/** The maximum delay between killing the broker and the copier. Both kills may fall within one transaction or several apart. */
const maxBetweenKillsMs = 300;
const maxDownMs = 1_500;
const copiesTimeoutMs = 60_000;

export const exactlyOnceRows: readonly FaultRow[] = [
  {
    name: 'exactly-once',
    family: 'process',
    fault: 'SIGKILL of a broker, of a program that copies a topic in transactions, or of both',
    expected: 'with read_committed, every record has exactly one copy, in order',
    statements: ['C3', 'C8', 'C10', 'C12', 'F13'],
    cycles: 60,
    prepare,
  },
];

function prepare(): PreparedRow {
  let copiers: Copiers | undefined;
  return {
    inject: async (run, prng) => {
      const { cluster, topic, partitions } = run;
      copiers ??= await Copiers.start(cluster, { source: topic, target: copies, partitions });
      return await strike(run, copiers, prng);
    },
    holdMs: [0, maxDownMs],
    afterwards: async () => ({ copied: (await copiers?.expectCopies(copiesTimeoutMs)) ?? 0 }),
    tearDown: () => copiers?.stop(),
  };
}

async function strike(run: FaultRun, copiers: Copiers, prng: Prng): Promise<ActiveFaultHandle> {
  const { cluster } = run;
  const kind = prng.below(3);
  const broker = kind === 0 ? undefined : anyBroker(run, prng);
  const copier = kind === 1 ? undefined : prng.below(copiers.count);
  if (broker !== undefined) await cluster.kill(broker);
  if (broker !== undefined && copier !== undefined) await sleep(prng.between(0, maxBetweenKillsMs));
  if (copier !== undefined) await copiers.kill(copier);
  const victims = broker === undefined ? [] : [broker];
  const killed = [...victims.map((id) => `broker ${id}`), ...(copier === undefined ? [] : [`copier ${copier + 1}`])];
  const heal = (): Promise<void> => {
    for (const id of victims) cluster.start(id);
    if (copier !== undefined) copiers.start(copier);
    return Promise.resolve();
  };
  return { text: `${killed.join(' and ')} killed`, victims, heal };
}
