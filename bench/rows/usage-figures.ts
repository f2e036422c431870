/**
 * The resource metrics common to all workloads: CPU time per GB, memory, event-loop delay and garbage collection.
 */
import type { Usage } from '../measure/window.ts';
import { bytesPerGb, type MetricSpec, type Goal, type RowId, type WorkloadContext } from '../run/workload.ts';

export interface UsageFigures {
  readonly row: RowId;
  /** The row under which CPU metrics are reported. Defaults to `row`. */
  readonly cpuRow?: RowId;
  /** The row under which memory is reported. Defaults to `row`. */
  readonly memoryRow?: RowId;
  readonly prefix: string;
  readonly what: string;
  readonly cpuGoal?: Goal;
  readonly memoryGoal?: Goal;
  readonly loopGoal?: Goal;
}

export function usageFigures({ row, cpuRow = row, memoryRow = row, prefix, what, ...goals }: UsageFigures): MetricSpec[] {
  const goal = (target: Goal | undefined): { goal?: Goal } => (target === undefined ? {} : { goal: target });
  const base = { better: 'less' as const };
  return [
    { row: cpuRow, key: `${prefix}.cpu`, label: `${what}: brokers' CPU`, unit: 's/GB', ...base, ...goal(goals.cpuGoal) },
    mainThreadFigure(cpuRow, prefix, what),
    { row: cpuRow, key: `${prefix}.kernel`, label: `${what}: of it in the kernel`, unit: '%', better: 'neither' },
    {
      row: memoryRow,
      key: `${prefix}.memory`,
      label: `${what}: memory of a node, peak`,
      unit: 'MB',
      ...base,
      ...goal(goals.memoryGoal),
    },
    { row, key: `${prefix}.loop.max`, label: `${what}: event-loop delay, worst`, unit: 'ms', ...base, ...goal(goals.loopGoal) },
    { row, key: `${prefix}.loop.p99`, label: `${what}: event-loop delay, p99`, unit: 'ms', ...base },
    { row, key: `${prefix}.gc`, label: `${what}: garbage collection`, unit: '% of CPU', ...base },
  ];
}

export function recordUsage(
  context: WorkloadContext,
  prefix: string,
  used: { readonly usage: Usage; readonly bytes: number },
): void {
  const { usage, bytes } = used;
  context.record(`${prefix}.cpu`, usage.cpuSeconds / (bytes / bytesPerGb));
  recordMainThread(context, prefix, used);
  context.record(`${prefix}.kernel`, (100 * usage.systemSeconds) / Math.max(usage.cpuSeconds, 0.01));
  context.record(`${prefix}.memory`, usage.peakMb);
  if (usage.eventLoop !== null) {
    context.record(`${prefix}.loop.max`, usage.eventLoop.maxMs);
    context.record(`${prefix}.loop.p99`, usage.eventLoop.p99Ms);
  }
  if (usage.gcMs !== null) context.record(`${prefix}.gc`, usage.gcMs / 10 / Math.max(usage.cpuSeconds, 0.01));
}

export function mainThreadFigure(row: RowId, prefix: string, what: string): MetricSpec {
  return { row, key: `${prefix}.mainThread`, label: `${what}: CPU of the busiest main thread`, unit: 's/GB', better: 'less' };
}

export function recordMainThread(
  context: WorkloadContext,
  prefix: string,
  { usage, bytes }: { readonly usage: Usage; readonly bytes: number },
): void {
  if (usage.mainThreadSeconds !== null) context.record(`${prefix}.mainThread`, usage.mainThreadSeconds / (bytes / bytesPerGb));
}
