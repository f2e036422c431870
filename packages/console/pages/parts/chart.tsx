// A chart with a title and the latest values. Screen readers announce those values instead of the plot.
import { useEffect, useRef } from 'preact/hooks';
import type { HistoryPoint } from '../../src/contract.ts';
import { lineChart, type Line, type LineChart } from './line-chart.ts';

interface ChartLine extends Line {
  readonly value: (point: HistoryPoint) => number | null;
}

interface ChartProps {
  readonly title: string;
  readonly lines: readonly ChartLine[];
  readonly format: (value: number) => string;
  readonly points: readonly HistoryPoint[];
  /** The text shown when there is no data. */
  readonly empty: string;
}

const darkTheme = matchMedia('(prefers-color-scheme: dark)');

export function Chart({ title, lines, format, points, empty }: ChartProps) {
  const element = useRef<HTMLDivElement>(null);
  const chart = useRef<LineChart | null>(null);
  const latest = points.at(-1);
  function show(): void {
    chart.current?.show(
      points.map(({ at }) => at),
      lines.map(({ value }) => points.map(value)),
    );
  }
  const showNow = useRef(show);
  showNow.current = show;
  useEffect(() => {
    function draw(): void {
      chart.current?.destroy();
      chart.current = element.current === null ? null : lineChart(element.current, lines, format);
      showNow.current();
    }
    draw();
    darkTheme.addEventListener('change', draw);
    return () => {
      darkTheme.removeEventListener('change', draw);
      chart.current?.destroy();
      chart.current = null;
    };
  }, []);
  useEffect(show, [points]);
  return (
    <figure class="chart">
      <figcaption>
        <h3>{title}</h3>
        {lines.map((line) => {
          const value = latest === undefined ? null : line.value(latest);
          return (
            <span key={line.title} class="legend">
              <i class={`swatch ${line.color.slice(2)}`} />
              {line.title} <b>{value === null ? '–' : format(value)}</b>
            </span>
          );
        })}
      </figcaption>
      <div class="plot" ref={element} aria-hidden="true" />
      {!points.some((point) => lines.some(({ value }) => value(point) !== null)) && <p class="no-data">{empty}</p>}
    </figure>
  );
}
