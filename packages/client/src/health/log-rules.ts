/** Warns about the nodes that have dropped log lines in the last hour, because their standard output was not writable. */
import { utcTime, type HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

const warningMs = 3_600_000;

export function droppedLogFindings(reports: readonly NodeReport[]): HealthFinding[] {
  return reports
    .filter(({ droppedLogLines, lastLogDropMs, wallClockMs }) => droppedLogLines > 0 && wallClockMs - lastLogDropMs < warningMs)
    .map(({ nodeId, droppedLogLines, lastLogDropMs }) => ({
      kind: 'dropped_logs',
      impact: 'warning',
      nodeId,
      problem:
        `broker ${nodeId} has dropped ${droppedLogLines} log line(s), most recently at ${utcTime(lastLogDropMs)}; ` +
        'they may include audit events',
      remedy: `check the program that reads the standard output of broker ${nodeId}, or the disk that stores it`,
    }));
}
