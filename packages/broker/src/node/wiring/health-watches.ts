/** Creates the parts that observe a node's requests, CPU, clock, disks and followers. Heartbeats and health reports read them. */
import { identityOfPing, pingNode } from '../../core/quorum/ping-node.ts';
import { ClockComparison } from '../clock-comparison.ts';
import { CpuThrottling } from '../health/cpu-throttling.ts';
import { replicationAddressOf, reportIn } from '../health/peer-source.ts';
import { RequestOutcomes } from '../health/request-outcomes.ts';
import type { ReplicaCore } from '../replica-core.ts';
import { SicknessWatch } from '../sickness-watch.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

export interface HealthWatches {
  readonly outcomes: RequestOutcomes;
  readonly throttling: CpuThrottling;
  readonly sickness: SicknessWatch;
}

const clockPingTimeoutMs = 2_000;

export function createClockComparison({ environment, core, logManager }: OpenNode): ClockComparison {
  const { config, platform, incarnationId } = environment;
  const { clusterId, retentionClock } = logManager;
  const comparison = new ClockComparison({
    clock: platform.clock,
    timers: platform.scheduler,
    retentionClock,
    peerIds: () =>
      [...new Set([...core.members.voterIds, ...core.metadata.image.brokers.keys()])].filter((id) => id !== config.nodeId),
    wallClockOf: async (id) => {
      const address = replicationAddressOf({ core, environment }, id);
      if (address === undefined) return null;
      const response = await pingNode(platform.rpc, address, {
        clusterId,
        wantsHealthReport: true,
        timeoutMs: clockPingTimeoutMs,
      });
      if (typeof response === 'string' || identityOfPing(response, clusterId)?.nodeId !== id) return null;
      return reportIn(response)?.wallClockMs ?? null;
    },
  });
  core.metadata.subscribe((_delta, image) => {
    if (image.brokers.get(config.nodeId)?.incarnationId === incarnationId) comparison.start();
  });
  return comparison;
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
