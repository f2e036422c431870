/** Decides when a container's CPU limit explains a delay. A throttled broker's disk and links seem slow too. */
import type { NodeReport } from './survey.ts';

export const cpuLimitRemedy = 'raise the CPU limit of the container, add brokers, or set client quotas';
/** With this much throttling, work queues up, so the limit can explain a delay of any length. */
const starvedPercent = 50;

/** Whether throttling explains a delay of `delayMs` on this node. */
export function isThrottled({ cpuThrottledPercent, cpuDelayMs }: NodeReport, delayMs = Infinity): boolean {
  return cpuThrottledPercent >= starvedPercent || (cpuDelayMs > 0 && cpuDelayMs >= delayMs);
}

/** Returns a clause that names each node's limit. */
export function throttlingText(reports: readonly NodeReport[]): string {
  const nodes = reports.map(
    ({ nodeId, cpuLimitMillicores, cpuThrottledPercent }) =>
      `broker ${nodeId} (${cpuLimitMillicores}m) in ${cpuThrottledPercent} % of the periods`,
  );
  return `the CPU limit throttles ${nodes.join(', and ')}`;
}

/** Whether the node's fsyncs take at least `limitMs`, apart from the time for which throttling delays them. */
export function hasSlowDisk({ fsyncMs, cpuDelayMs }: NodeReport, limitMs: number): boolean {
  return fsyncMs > 0 && fsyncMs - cpuDelayMs >= limitMs;
}
