/**
 * A fault row that reassigns partitions to fewer brokers and back, while brokers are killed during the reassignments.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import { alterReassignments, listReassignments } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import type { FaultRun } from '../fault-run.ts';
import type { Metrics, FaultRow, ActiveFaultHandle } from '../row.ts';
import { anyBroker, controllerNow, leaderNow } from './victims.ts';

/** Roughly the duration of a reassignment at this data size, so that the kill falls within it. */
const maxBeforeKillMs = 300;
const maxDownMs = 1_500;
const movesTimeoutMs = 60_000;

export const moveRows: readonly FaultRow[] = [
  {
    name: 'move-kill',
    family: 'process',
    fault: 'each partition loses a replica and gets it back, and a broker is killed during both moves',
    expected: 'nothing acknowledged is lost, moved, changed, repeated or reordered; every move ends; gap p50 ≤ 2 s',
    statements: ['A24', 'A14', 'A19', 'A20', 'A21', 'F13'],
    cycles: 10,
    limits: [{ figure: 'gapMs', of: 'p50', atMost: 2_000 }],
    prepare: () => ({ inject, holdMs: [0, maxDownMs], afterwards: untilMoved, scope: 'brokers' }),
  },
];

async function inject(run: FaultRun, prng: Prng): Promise<ActiveFaultHandle> {
  const { cluster } = run;
  const ids = cluster.nodeIds;
  await reassign(run, (partition) => shuffled(ids, prng).slice(0, Math.max(2, ids.length - 1 - (partition % 2))));
  await sleep(prng.between(0, maxBeforeKillMs));
  const victim = await pick(run, prng);
  await cluster.kill(victim);
  const heal = async (): Promise<void> => {
    cluster.start(victim);
    // Some reassignments are still in progress, and this reverses them.
    await reassign(run, () => shuffled(ids, prng));
    await sleep(prng.between(0, maxBeforeKillMs));
    const second = await pick(run, prng);
    await cluster.kill(second);
    cluster.start(second);
  };
  return { text: `all partitions move, broker ${victim} killed`, victims: [victim], heal };
}

async function pick(run: FaultRun, prng: Prng): Promise<number> {
  const kind = prng.below(3);
  if (kind === 0) return leaderNow(run, prng);
  return kind === 1 ? controllerNow(run) : anyBroker(run, prng);
}

/** Starts the reassignments, retrying because the controller may just have been killed. */
async function reassign({ cluster, topic, partitions }: FaultRun, replicasOf: (partition: number) => number[]): Promise<void> {
  const reassignments = Array.from({ length: partitions }, (_, partition) => ({
    topic,
    partition,
    replicas: replicasOf(partition),
  }));
  const check = async (): Promise<true | undefined> => {
    const outcomes = await alterReassignments(await cluster.client(), reassignments);
    return outcomes.every(({ error }) => error === undefined) ? true : undefined;
  };
  await retryUntil('the moves are begun', check, { timeoutMs: movesTimeoutMs });
}

async function untilMoved({ cluster }: FaultRun): Promise<Metrics | undefined> {
  const beganMs = performance.now();
  const check = async (): Promise<true | undefined> =>
    (await listReassignments(await cluster.client())).length === 0 ? true : undefined;
  await retryUntil('every move has ended', check, { timeoutMs: movesTimeoutMs });
  return { movedMs: performance.now() - beganMs };
}

function shuffled(ids: readonly number[], prng: Prng): number[] {
  const order = ids.map((id) => ({ id, at: prng.float() }));
  return order.sort((a, b) => a.at - b.at).map(({ id }) => id);
}
