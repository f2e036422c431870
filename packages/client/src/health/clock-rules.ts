/**
 * Compares the nodes' wall clocks. A broker whose clock is behind takes its clients' timestamps for future ones, and rejects the
 * records as if the clients were at fault.
 */
import type { HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

/** Far more than the time between the reports of one survey. */
const maxSkewMs = 60_000;
/** The default of `message.timestamp.after.max.ms`. */
const rejectingSkewMs = 3_600_000;

export function clockFindings(reports: readonly NodeReport[]): HealthFinding[] {
  const timed = reports.filter(({ wallClockMs }) => wallClockMs >= 0).sort((a, b) => a.wallClockMs - b.wallClockMs);
  const median = timed[timed.length >> 1];
  if (median === undefined) return [];
  return timed.flatMap(({ nodeId, wallClockMs }): HealthFinding[] => {
    const aheadMs = wallClockMs - median.wallClockMs;
    if (Math.abs(aheadMs) < maxSkewMs) return [];
    const isRejecting = -aheadMs >= rejectingSkewMs;
    const skew = `${Math.round(Math.abs(aheadMs) / 60_000)} min ${aheadMs > 0 ? 'ahead of' : 'behind'} node ${median.nodeId}'s`;
    const problem = `the clock of node ${nodeId} is ${skew}`;
    return [
      {
        kind: 'wrong_clock',
        impact: isRejecting ? 'unavailable' : 'warning',
        nodeId,
        problem: isRejecting ? `writes may fail with INVALID_TIMESTAMP, because ${problem}` : problem,
        remedy: 'synchronize the clocks, for example with NTP',
      },
    ];
  });
}
