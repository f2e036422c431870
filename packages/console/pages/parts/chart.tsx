// A chart with a title and the latest values. Screen readers announce those values instead of the plot.
import { useEffect, useRef, useState } from 'preact/hooks';
import { zoneAt } from '../format.ts';
import { lineChart, loadPlotter, type Line, type LineChart, type LineChartOptions } from './line-chart.ts';

interface ChartLine<Point> extends Line {
  readonly value: (point: Point) => number | null;
}

export interface ChartProps<Point> extends LineChartOptions {
  readonly title: string;
  readonly lines: readonly ChartLine<Point>[];
  readonly points: readonly Point[];
  /** The time that the x axis covers. By default it fits the points. */
  readonly spanMs?: number | undefined;
  /** The text shown when there is no data. */
  readonly empty: string;
}

const darkTheme = matchMedia('(prefers-color-scheme: dark)');

export function Chart<Point extends { readonly at: number }>({
  title,
  lines,
  format,
  points,
  empty,
  steps,
  spanMs,
}: ChartProps<Point>) {
  const element = useRef<HTMLDivElement>(null);
  const chart = useRef<LineChart | null>(null);
  const [hasFailed, setHasFailed] = useState(false);
  const latest = points.at(-1);
  const hasData = points.some((point) => lines.some(({ value }) => value(point) !== null));
  function show(): void {
    chart.current?.show(
      points.map(({ at }) => at),
      lines.map(({ value }) => points.map(value)),
      spanMs,
    );
  }
  const showNow = useRef(show);
  showNow.current = show;
  useEffect(() => {
    function draw(): void {
      loadPlotter().then(
        (Plotter) => {
          chart.current?.destroy();
          // The element is null if the chart was removed while uPlot was loading.
          chart.current = element.current === null ? null : lineChart(Plotter, element.current, { lines, format, steps });
          return showNow.current();
        },
        () => setHasFailed(true),
      );
    }
    draw();
    darkTheme.addEventListener('change', draw);
    return () => {
      darkTheme.removeEventListener('change', draw);
      chart.current?.destroy();
      chart.current = null;
    };
  }, []);
  useEffect(show, [points, spanMs]);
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
      {hasData && latest !== undefined && <small class="zone">{zoneAt(latest.at)}</small>}
      {(hasFailed || !hasData) && <p class="no-data">{hasFailed ? 'Reload the page to see this chart.' : empty}</p>}
    </figure>
  );
}
