/**
 * Fault rows that use signals: SIGSTOP briefly or beyond the session timeout, a controlled shutdown with SIGTERM, and a
 * rolling restart.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prng } from '@jackdaw/base';
import { steadyLoad, waitForIsrFull, type FaultRun } from '../fault-run.ts';
import type { FaultRow, Metrics, PreparedRow, ActiveFaultHandle } from '../row.ts';
import { anyBroker, leaderNow } from './victims.ts';
import { leaders, watchFenced } from './watching.ts';

const nothingLost = 'nothing acknowledged is lost, moved, changed, repeated or reordered';
/** Longer than the default broker.session.timeout.ms of 9 s, after which both Jackdaw and Kafka fence a silent broker. */
const pauseMs = 12_000;
const maxPauseGapMs = 11_000;
const watchAfterStallMs = 2_000;
const maxStopGapMs = 500;

export const signalRows: readonly FaultRow[] = [
  {
    name: 'pause-leader',
    family: 'process',
    fault: 'SIGSTOP of the leader of a partition for 12 s, longer than its session, then SIGCONT',
    expected: `${nothingLost}; gap p50 ≤ session + 2 s; woken, it acknowledges nothing as a leader that it is no longer`,
    statements: ['A8', 'A7', 'A22', 'F10'],
    cycles: 2,
    limits: [{ figure: 'gapMs', of: 'p50', atMost: maxPauseGapMs }],
    prepare: () => ({ inject: pauseLeader, holdMs: [pauseMs, pauseMs], scope: 'brokers' }),
  },
  stallRow('brief-stall', 1_000, []),
  // By default, a broker that is silent for this long is sidelined.
  stallRow('stall', 2_000, ['broker.session.timeout.ms=9000']),
  {
    name: 'stop',
    family: 'process',
    fault: 'SIGTERM of one broker after the other, each started again',
    expected: `${nothingLost}; no request of a retrying client fails; gap ≤ 0.5 s`,
    statements: ['F12'],
    cycles: 6,
    limits: [
      { figure: 'failed', of: 'max', atMost: 0 },
      { figure: 'gapMs', of: 'max', atMost: maxStopGapMs },
    ],
    prepare: prepareStop,
  },
  {
    name: 'rolling-restart',
    family: 'process',
    fault: 'SIGTERM and a new start of every broker in turn, each when the ISR is full again',
    expected: `${nothingLost}; no request of a retrying client fails; gap ≤ 0.5 s`,
    statements: ['F12', 'F15', 'A18'],
    cycles: 1,
    limits: [
      { figure: 'failed', of: 'max', atMost: 0 },
      { figure: 'gapMs', of: 'max', atMost: maxStopGapMs },
    ],
    prepare: () => ({ inject: restartAll }),
  },
];

async function pauseLeader(run: FaultRun, prng: Prng): Promise<ActiveFaultHandle> {
  return pause(run, await leaderNow(run, prng));
}

function pause({ cluster }: FaultRun, victim: number): ActiveFaultHandle {
  cluster.pause(victim);
  return { text: `broker ${victim} paused`, victims: [victim], heal: () => Promise.resolve(cluster.resume(victim)) };
}

function stallRow(name: string, stallMs: number, settings: readonly string[]): FaultRow {
  return {
    name,
    family: 'process',
    fault: `the event loop of any broker stands still for ${stallMs / 1_000} s, with ${settings.join() || 'default settings'}`,
    expected: `${nothingLost}; no broker is fenced, no leadership moves, and clients wait no longer than the stall lasts`,
    statements: ['F10', 'B19', 'E3'],
    cycles: 5,
    limits: [
      { figure: 'fenced', of: 'max', atMost: 0 },
      { figure: 'moved', of: 'max', atMost: 0 },
      { figure: 'failed', of: 'max', atMost: 0 },
      { figure: 'gapMs', of: 'max', atMost: stallMs + 1_000 },
    ],
    // In a schedule, the settings would apply to all other rows too.
    prepare: () => ({ ...prepareStall(stallMs), ...(settings.length === 0 ? { scope: 'brokers' } : { cluster: { settings } }) }),
  };
}

/** Prepares a short stall. Leaders and their epochs are compared before the stall and after recovery. */
function prepareStall(stallMs: number): PreparedRow {
  let before: readonly string[] = [];
  let fenced = 0;
  return {
    inject: async (run, prng) => {
      before = await leaders(run);
      return pause(run, anyBroker(run, prng));
    },
    whileActive: async (run, { victims }) => {
      const resumeAtMs = performance.now() + stallMs;
      await sleep(stallMs);
      for (const victim of victims) run.cluster.resume(victim);
      // Keep watching after the stall: a controller that was itself paused may then fence the others for missed heartbeats.
      fenced = await watchFenced(run, resumeAtMs + watchAfterStallMs);
      return undefined;
    },
    afterwards: async (run): Promise<Metrics> => {
      const now = await leaders(run);
      return { fenced, moved: now.filter((line, i) => line !== before[i]).length };
    },
  };
}

function prepareStop(): PreparedRow {
  let next = 0;
  return {
    scope: 'brokers',
    inject: async ({ cluster }) => {
      const victim = cluster.nodeIds[next++ % cluster.nodeIds.length] as number;
      const beganMs = performance.now();
      await cluster.terminate(victim);
      const text = `broker ${victim} stopped in ${((performance.now() - beganMs) / 1000).toFixed(2)} s`;
      return { text, victims: [victim], heal: () => Promise.resolve(cluster.start(victim)) };
    },
  };
}

async function restartAll(run: FaultRun): Promise<ActiveFaultHandle> {
  const { cluster } = run;
  for (const nodeId of cluster.nodeIds) {
    await cluster.terminate(nodeId);
    cluster.start(nodeId);
    await steadyLoad(run);
    await waitForIsrFull(run);
  }
  return { text: `brokers ${cluster.nodeIds.join(', ')} restarted`, victims: [], heal: () => Promise.resolve() };
}
