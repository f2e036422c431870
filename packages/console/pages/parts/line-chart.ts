/**
 * A time series chart, drawn by uPlot in the page's colors. Its size stays fixed as data arrives.
 */
import uPlot from 'uplot';

export interface Line {
  readonly title: string;
  /** The name of a CSS custom property. */
  readonly color: string;
}

export interface LineChart {
  show(times: readonly number[], values: readonly (readonly (number | null)[])[]): void;
  destroy(): void;
}

const height = 150;
const axisWidth = 68;
/** Grid line intervals: whole minutes on the x axis, and powers of two on the y axis, which suit both bytes and milliseconds. */
const minutes = [60, 120, 300, 600];
const steps = [0.1, 0.2, 0.5, ...Array.from({ length: 50 }, (_none, power) => 2 ** power)];

export function lineChart(element: HTMLElement, lines: readonly Line[], format: (value: number) => string): LineChart {
  const style = getComputedStyle(element);
  const color = (name: string) => style.getPropertyValue(name).trim();
  const axis = {
    stroke: color('--quiet'),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color('--line'), width: 1 },
    ticks: { show: false },
  };
  const plot = new uPlot(
    {
      width: Math.max(200, element.clientWidth),
      height,
      padding: [8, 4, 0, 0],
      cursor: { points: { size: 6 }, drag: { x: false, y: false } },
      legend: { show: false },
      scales: { y: { range: (_plot, _low, high) => [0, high > 0 ? high * 1.15 : 1] } },
      axes: [
        { ...axis, size: 24, space: 70, incrs: minutes, values: (_plot, splits) => splits.map(minuteOf) },
        { ...axis, size: axisWidth, space: 32, incrs: steps, values: (_plot, splits) => splits.map(format) },
      ],
      series: [
        {},
        ...lines.map(({ title, color: name }, index) => ({
          label: title,
          stroke: color(name),
          width: 1.5,
          points: { show: false },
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
    show: (times, values) => plot.setData([times.map((at) => at / 1000), ...values.map((one) => [...one])]),
    destroy: () => {
      observer.disconnect();
      plot.destroy();
    },
  };
}

function minuteOf(seconds: number): string {
  const date = new Date(seconds * 1000);
  return `${String(date.getHours()).padStart(2, '0')}:${String(date.getMinutes()).padStart(2, '0')}`;
}
