/** `jackdaw/queue` beside BullMQ, with the servers and workloads of the jobs benchmark. Its jobs have a fixed size. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { MissingProgramError } from '../../../test/peer/missing-program.ts';
import { BenchError } from '../../run/bench-error.ts';
import type { QueueReply, QueueRequest } from '../queue-process.ts';
import { wallGoal, type Contender, type Row, type Stage } from '../row.ts';
import { workTimeoutMs } from '../shell.ts';
import { watchProcesses, withServerUsage, type Usage } from '../usage.ts';

interface QueueProcess {
  measure(request: QueueRequest): Promise<Usage>;
}

const program = fileURLToPath(new URL('../queue-process.js', import.meta.url));
const jobsAtFullVolume = 30_000;

export const queueRows: readonly Row[] = [
  queueRow('queue-add', { add: 'each', concurrency: 100, measured: 'add' }),
  queueRow('queue-add-bulk', { add: 'bulk', concurrency: 100, measured: 'add' }),
  ...[1, 20, 100].map((concurrency) => queueRow(`queue-run-${concurrency}`, { add: 'bulk', concurrency, measured: 'run' })),
];

interface QueueWork {
  readonly add: 'each' | 'bulk';
  readonly concurrency: number;
  /** Every trial adds a backlog and then runs it, but only one of the two steps is measured. */
  readonly measured: 'add' | 'run';
}

function queueRow(name: string, { add, concurrency, measured }: QueueWork): Row {
  const contender =
    (library: 'jackdaw' | 'bullmq'): Contender =>
    async (stage) => {
      const queue = await startQueueProcess(stage, library);
      // With one slot, BullMQ waits for an fsync after every job.
      const count = Math.ceil((jobsAtFullVolume * stage.input.volume) / (concurrency === 1 ? 10 : 1));
      return async () => {
        const added = await queue.measure({ kind: add, count });
        const run = await queue.measure({ kind: 'run', count, concurrency });
        return measured === 'add' ? added : run;
      };
    };
  // The goal is twice BullMQ's rate.
  return { name, jackdaw: contender('jackdaw'), peer: contender('bullmq'), peerTitle: 'BullMQ', goal: wallGoal(0.5), warmUps: 1 };
}

async function startQueueProcess({ checkout, resources }: Stage, library: 'jackdaw' | 'bullmq'): Promise<QueueProcess> {
  // The process is not killed, because it must stop its server. It exits once its channel is closed.
  const child = fork(program, [library, checkout.directory], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  const exited = once(child, 'exit');
  resources.defer(async () => {
    if (child.connected) child.disconnect();
    await exited;
  });
  const nextReply = async (): Promise<QueueReply> => {
    const message = once(child, 'message', { signal: AbortSignal.timeout(workTimeoutMs) });
    const [reply] = (await Promise.race([message, exited.then(() => [])])) as [QueueReply?];
    if (reply === undefined) throw new BenchError(`the process of the ${library} queue has failed`);
    if (reply.kind === 'missing') throw new MissingProgramError(reply.message, reply.hint);
    return reply;
  };
  const ready = await nextReply();
  if (ready.kind !== 'ready') throw new BenchError(`the process of the ${library} queue has not started`);
  const runStep = async (request: QueueRequest): Promise<number> => {
    child.send(request);
    const reply = await nextReply();
    return reply.kind === 'done' ? reply.seconds : NaN;
  };
  return {
    measure: (request) =>
      withServerUsage([ready.serverPid], async () => {
        const { result, cpu, peakMb } = await watchProcesses([child.pid ?? -1], () => runStep(request));
        return { wallSeconds: result, clientCpuSeconds: cpu, clientPeakMb: peakMb };
      }),
  };
}
