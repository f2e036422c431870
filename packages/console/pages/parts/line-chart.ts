/**
 * A time series chart, drawn by uPlot in the page's colors. Its size stays fixed as data arrives.
 */
import type uPlot from 'uplot';

export interface Line {
  readonly title: string;
  /** The line's color, given as the name of a CSS custom property. */
  readonly color: string;
}

export interface LineChart {
  show(times: readonly number[], values: readonly (readonly (number | null)[])[], spanMs?: number): void;
  destroy(): void;
}

const height = 150;
const axisWidth = 68;
/** Half the width of a time label, which is centered on its grid line and can be at the very end of the axis. */
const rightPadding = 18;
/** Grid line intervals: whole minutes on the x axis, and powers of two on the y axis, which suit both bytes and milliseconds. */
const minutes = [60, 120, 300, 600, 1800, 3600, 7200];
const binarySteps = Array.from({ length: 50 }, (_none, power) => 2 ** power);
/** Grid line intervals: `decimalSteps` for counts, and `timeSteps` for durations in seconds. */
export const decimalSteps = Array.from({ length: 16 }, (_none, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();
export const timeSteps = [
  0.5,
  1,
  2,
  5,
  10,
  20,
  ...minutes,
  21_600,
  43_200,
  ...decimalSteps.slice(0, 15).map((days) => days * 86_400),
];

export interface LineChartOptions {
  readonly lines: readonly Line[];
  readonly format: (value: number) => string;
  /** The possible intervals between grid lines. Defaults to powers of two. */
  readonly steps?: readonly number[] | undefined;
}

/** uPlot is a third of the console's code, so it is a separate file that the first chart loads. */
export async function loadPlotter(): Promise<typeof uPlot> {
  return (await import('uplot')).default;
}

export function lineChart(
  Plotter: typeof uPlot,
  element: HTMLElement,
  { lines, format, steps = binarySteps }: LineChartOptions,
): LineChart {
  let spanSeconds = 0;
  const style = getComputedStyle(element);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const axis = {
    stroke: color('--quiet'),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color('--line'), width: 1 },
    ticks: { show: false },
  };
  const plot = new Plotter(
    {
      width: Math.max(200, element.clientWidth),
      height,
      padding: [8, rightPadding, 0, 0],
      cursor: { points: { size: 6 }, drag: { x: false, y: false } },
      legend: { show: false },
      scales: {
        x: {
          range: ({ data: [times] }, first, last) =>
            spanSeconds === 0 || times.length === 0 ? [first, last] : endingAt(times[times.length - 1] ?? last, spanSeconds),
        },
        y: { range: (_plot, _low, high) => [0, high > 0 ? high * 1.15 : 1] },
      },
      axes: [
        { ...axis, size: 24, space: 70, incrs: minutes, values: (_plot, splits) => splits.map(minuteOf) },
        { ...axis, size: axisWidth, space: 32, incrs: [...steps], values: (_plot, splits) => splits.map(format) },
      ],
      series: [
        {},
        ...lines.map(({ title, color: name }, index) => ({
          label: title,
          stroke: color(name),
          width: 1.5,
          points: { show: false, size: 4, fill: color(name), filter: isolatedPoints },
          ...(index === 0 ? { fill: color('--accent-faint') } : {}),
        })),
      ],
    },
    [[], ...lines.map(() => [])],
    element,
  );
  const observer = new ResizeObserver(() => {
    if (element.clientWidth > 0) plot.setSize({ width: element.clientWidth, height });
  });
  observer.observe(element);
  return {
    show: (times, values, spanMs = 0) => {
      spanSeconds = spanMs / 1000;
      plot.setData([times.map((at) => at / 1000), ...values.map((one) => [...one])]);
    },
    destroy: () => {
      observer.disconnect();
      plot.destroy();
    },
  };
}

function endingAt(last: number, span: number): [number, number] {
  return [last - span, last];
}

/** A value between two gaps has no line, so it is drawn as a dot. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? [], (value) => typeof value === 'number');
  return values.flatMap((isKnown, i) => (isKnown && values[i - 1] !== true && values[i + 1] !== true ? [i] : []));
}

function minuteOf(seconds: number): string {
  const date = new Date(seconds * 1000);
  return `${String(date.getHours()).padStart(2, '0')}:${String(date.getMinutes()).padStart(2, '0')}`;
}
