/**
 * A fault row that kills brokers and workers with SIGKILL while a share group of twenty workers drains a queue.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import type { FaultRun } from '../fault-run.ts';
import { Queue } from '../queue/queue.ts';
import type { FaultRow, PreparedRow, RowOptions, ActiveFaultHandle } from '../row.ts';
import { anyBroker } from './victims.ts';

/** The number of jobs per cycle, for a total of 100,000 over all cycles. */
const jobs = 5_000;
/** Short enough that the kill happens while jobs are still being processed. */
const maxBeforeKillMs = 700;
const maxBetweenKillsMs = 300;
const maxDownMs = 1_500;
const doneTimeoutMs = 60_000;

/** Short timeouts, so that a killed worker's session and locks expire quickly. */
const settings = [
  'group.share.min.session.timeout.ms=5000',
  'group.share.session.timeout.ms=6000',
  'group.share.min.heartbeat.interval.ms=500',
  'group.share.heartbeat.interval.ms=1000',
  'group.share.min.record.lock.duration.ms=1000',
  'group.share.record.lock.duration.ms=5000',
  'group.share.delivery.count.limit=10',
];

export const queueRows: readonly FaultRow[] = [
  {
    name: 'queue',
    family: 'process',
    fault: 'SIGKILL of a broker, of a process with four of the twenty workers of a share group, or of both',
    expected:
      'every record is worked on, and none comes again after its acknowledgement was confirmed; those that are rejected have ' +
      'a dead letter, and no others',
    statements: ['D12', 'D13', 'D14', 'D15'],
    cycles: 20,
    sides: ['jackdaw'],
    prepare,
  },
];

function prepare({ text }: RowOptions): PreparedRow {
  const jobsOfCycle = Number(text('jobs', String(jobs)));
  let queue: Queue | undefined;
  return {
    cluster: { settings },
    inject: async (run, prng) => {
      queue ??= await Queue.start(run.cluster);
      return await strike(run, { queue, jobsOfCycle }, prng);
    },
    holdMs: [0, maxDownMs],
    afterwards: async () => ({ ...(await queue?.expectDone(doneTimeoutMs)) }),
    tearDown: () => queue?.stop(),
  };
}

async function strike(
  run: FaultRun,
  { queue, jobsOfCycle }: { readonly queue: Queue; readonly jobsOfCycle: number },
  prng: Prng,
): Promise<ActiveFaultHandle> {
  const { cluster } = run;
  await queue.add(jobsOfCycle);
  await sleep(prng.between(0, maxBeforeKillMs));
  const kind = prng.below(3);
  const broker = kind === 0 ? undefined : anyBroker(run, prng);
  const workers = kind === 1 ? undefined : prng.below(queue.processCount);
  if (broker !== undefined) await cluster.kill(broker);
  if (broker !== undefined && workers !== undefined) await sleep(prng.between(0, maxBetweenKillsMs));
  if (workers !== undefined) await queue.kill(workers);
  const victims = broker === undefined ? [] : [broker];
  const killed = [...victims.map((id) => `broker ${id}`), ...(workers === undefined ? [] : [`four workers`])];
  const heal = (): Promise<void> => {
    for (const id of victims) cluster.start(id);
    if (workers !== undefined) queue.start(workers);
    return Promise.resolve();
  };
  return { text: `${killed.join(' and ')} killed`, victims, heal };
}
