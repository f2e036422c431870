/** Creates the parts that observe a node's requests, CPU, disks and followers. Heartbeats and health reports read them. */
import { CpuThrottling } from '../health/cpu-throttling.ts';
import { RequestOutcomes } from '../health/request-outcomes.ts';
import type { ReplicaCore } from '../replica-core.ts';
import { SicknessWatch } from '../sickness-watch.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

export interface HealthWatches {
  readonly outcomes: RequestOutcomes;
  readonly throttling: CpuThrottling;
  readonly sickness: SicknessWatch;
}

export function createHealthWatches(
  { environment, core, logManager, ports }: OpenNode,
  replica: ReplicaCore,
  { lifecycle, dispatcher, features, maintenance }: Pick<Cycles, 'lifecycle' | 'dispatcher' | 'features' | 'maintenance'>,
): HealthWatches {
  const { config, platform, limits, log } = environment;
  const outcomes = new RequestOutcomes({
    nodeId: config.nodeId,
    clock: platform.clock,
    log,
    image: () => core.metadata.image,
    limits,
    slowMs: () => config.view.number('jackdaw.health.slow.request.ms'),
    waiting: () => dispatcher().waitingContexts,
  });
  const throttling = new CpuThrottling(platform.cpuLimits, platform.clock);
  const sickness = new SicknessWatch({
    environment,
    core,
    logManager,
    lagMonitor: replica.replicas.lagMonitor,
    listeners: ports.listeners,
    lifecycle,
    onWindow: (loopDelayMs) => {
      throttling.closeWindow(loopDelayMs);
      outcomes.closeWindow(loopDelayMs);
    },
    onDiskFull: (path) => {
      features().onDiskFull();
      maintenance().onDiskFull(path);
    },
  });
  return { outcomes, throttling, sickness };
}
