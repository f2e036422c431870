/**
 * Runs one broker in this process until it is asked to stop or fails.
 */
import { once } from 'node:events';
import type { Broker, StartOptions } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import { CrashLoop } from '../commands/server/crash-loop.ts';
import { CommandError } from '../failure.ts';
import { allocatorWarnings } from '../heap/allocator-warning.ts';
import { tuneHeap } from '../heap/tune-heap.ts';
import type { GoodConfig } from '../server-config.ts';
import { conflictCodes, explainFatal, explainHungDisks, explainStart, explainUncleanStop } from './explain-failure.ts';
import { expectMounted, recordVolumes } from './known-volumes.ts';

export interface RunOptions {
  /** Stops the broker, even while it is starting. */
  readonly signal: AbortSignal;
  /** Called once the broker has started, for another signal that stops it. */
  readonly stopSignal?: () => AbortSignal;
  readonly onStarted: (broker: Broker) => void;
  readonly start?: Pick<StartOptions, 'platform' | 'supervision' | 'onAssembled'>;
}

/** The maximum time that the process stays alive after the broker has closed. */
const lingerMs = 1_000;
/** An exiting process does not wait for a disk that has made no progress for this long. */
const maxExitStallMs = 1_000;

export async function runBroker({ config, warnings }: GoodConfig, options: RunOptions): Promise<void> {
  const { signal } = options;
  expectMounted(config, process.env);
  await tuneHeap();
  const crashLoop = new CrashLoop(config.logDirs[0] ?? config.metadataLogDir, () => performance.now());
  crashLoop.expectBelowLimit();
  crashLoop.resetWhenStable();
  process.on('uncaughtExceptionMonitor', (error) => crashLoop.onCrash(error));
  const startBroker = await fromBroker('startBroker');
  const { memoryLimitBytes = Infinity } = await fromBroker('systemPlatform');
  const fatal = new AbortController();
  const startOptions = {
    ...options.start,
    includeProcessMetrics: true,
    warnings: [...warnings, ...allocatorWarnings(memoryLimitBytes, process)],
    onFatal: (error: Error): void => fatal.abort(error),
    signal,
  };
  const broker = await startBroker(config, startOptions).catch((error: unknown) => {
    // The broker was stopped while waiting to join a quorum.
    if (signal.aborted && error === signal.reason) return null;
    throw explainStart(error, config);
  });
  if (broker === null) return;
  crashLoop.onStarted();
  recordVolumes(config, process.env);
  process.once('exit', () => {
    if (broker.diskStallMs >= maxExitStallMs) killSelf();
  });
  options.onStarted(broker);
  const end = AbortSignal.any([signal, fatal.signal, options.stopSignal?.() ?? signal]);
  if (!end.aborted) await once(end, 'abort');
  await broker.close();
  // Connection attempts to unreachable peers can outlive the broker by minutes and would keep the process alive.
  setTimeout(() => process.exit(), lingerMs).unref();
  if (broker.hungDirectories.length > 0) throw explainHungDisks(broker.hungDirectories, config);
  if (fatal.signal.aborted) {
    const error = explainFatal(fatal.signal.reason, config);
    // A conflict with another process is not counted as a crash, because restarting until that one exits is the right response.
    if (!(error instanceof CommandError) || !conflictCodes.has(error.code)) crashLoop.onCrash(fatal.signal.reason);
    throw error;
  }
  if (broker.failure !== null) throw explainUncleanStop(broker.failure, config);
  crashLoop.reset();
}

/** A normal exit joins libuv's threads, and would wait forever for one that is stuck in an fsync. */
function killSelf(): void {
  process.kill(process.pid, 'SIGKILL');
  // The first process of a container is immune to its own SIGKILL.
  process.abort();
}
