// Displays a number that offline partitions may make inaccurate: as a lower bound, or as "unknown".
import { count } from '../format.ts';

interface FigureProps {
  readonly value: number | null;
  readonly format?: (value: number) => string;
  /** The number of offline partitions whose data is missing from `value`. */
  readonly offline?: number;
}

export function Figure({ value, format = count, offline = 0 }: FigureProps) {
  if (value === null || (offline > 0 && value === 0)) return <span class="text-warn">unknown</span>;
  return offline === 0 ? <>{format(value)}</> : <span title="Offline partitions may hold more">≥&nbsp;{format(value)}</span>;
}
