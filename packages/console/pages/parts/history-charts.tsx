// The throughput, size and lag charts of a topic, a group or a broker.
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ChartHistory, ChartPoint } from '../../src/contract.ts';
import { bytes, short } from '../format.ts';
import { useApi } from '../state/query.ts';
import { changeQuery, route } from '../state/route.ts';
import { Chart, type ChartProps } from './chart.tsx';
import { DataScope } from './data-scope.tsx';
import { Select } from './fields.tsx';
import { seconds } from './lag.tsx';
import { decimalSteps, timeSteps } from './line-chart.ts';
import { brokersText } from './telemetry.tsx';

type Subject = 'topics' | 'groups' | 'brokers';
type Definition = Omit<ChartProps<ChartPoint>, 'points' | 'empty'>;

const ranges = [
  { value: '30m', text: 'Last 30 minutes' },
  { value: '6h', text: 'Last 6 hours' },
];
const spansMs: Readonly<Record<string, number>> = { '30m': 1_800_000, '6h': 21_600_000 };
const refreshMs = 10_000;

const throughput: Definition = {
  title: 'Throughput',
  lines: [
    { title: 'in', color: '--accent', value: ({ bytesIn }) => bytesIn },
    { title: 'out', color: '--second', value: ({ bytesOut }) => bytesOut },
  ],
  format: (value) => `${bytes(value)}/s`,
};

const consumption: Definition = {
  title: 'Throughput',
  lines: [{ title: 'records', color: '--accent', value: ({ recordsOut }) => recordsOut }],
  format: (value) => `${short(value)}/s`,
  steps: decimalSteps,
};

function size(title: string): Definition {
  return { title: 'Size', lines: [{ title, color: '--accent', value: (point) => point.bytes }], format: bytes };
}

function lag(title: string): Definition {
  return { title: 'Lag', lines: [{ title, color: '--accent', value: (point) => point.lag }], format: short, steps: decimalSteps };
}

function timeLag(title: string): Definition {
  const lines = [{ title, color: '--accent', value: ({ lagSeconds }: ChartPoint) => lagSeconds }];
  return { title: 'Time lag', lines, format: seconds, steps: timeSteps };
}

const charts: Readonly<Record<Subject, readonly Definition[]>> = {
  topics: [throughput, size('one replica'), lag('slowest group'), timeLag('slowest group')],
  groups: [timeLag('oldest record'), lag('records'), consumption],
  brokers: [throughput, size('all replicas'), lag('groups it coordinates'), timeLag('slowest of them')],
};

interface HistoryProps {
  readonly subject: Subject;
  readonly name: string;
}

export function HistoryCharts(props: HistoryProps) {
  return (
    <DataScope title="Failed to load the history">
      <History {...props} />
    </DataScope>
  );
}

function History({ subject, name }: HistoryProps) {
  const [fittingRange, setFittingRange] = useState<string | null>(null);
  const range = route.value.query.get('range') ?? fittingRange ?? '6h';
  const { data, status } = useApi<ChartHistory>([subject, name, 'history'], {
    query: { range },
    everyMs: refreshMs,
    keepsPrevious: true,
  });
  // Choose the default period once the data has loaded: 30 minutes if the whole history fits in it, and otherwise six hours. A
  // short history would be only a sliver of a six-hour chart.
  useLayoutEffect(() => {
    if (data === null || fittingRange !== null) return;
    const spanMs = (data.points.at(-1)?.at ?? 0) - (data.points[0]?.at ?? 0) + data.stepMs;
    setFittingRange(spanMs <= (spansMs['30m'] ?? 0) ? '30m' : '6h');
  }, [data]);
  const incomplete = data?.incompleteBrokers ?? [];
  const atLimit = data?.brokersAtLimit ?? [];
  return (
    <section class={`history history-of-${subject}`} aria-label="History">
      <header>
        <h2>History</h2>
        <Select label="Period" value={range} choices={ranges} onText={(value) => changeQuery({ range: value })} />
      </header>
      {incomplete.length > 0 && (
        <p class="note warn">
          The history of {brokersText(incomplete)} is missing for all or part of this period
          {subject === 'topics' && ', so the values may be too low'}.
          {atLimit.length > 0 && ` The limit on topics and groups with a history was reached on ${brokersText(atLimit)}.`}
        </p>
      )}
      <div class="graphs">
        {charts[subject].map((chart) => (
          <Chart
            key={chart.title}
            {...chart}
            points={data?.points ?? noPoints}
            spanMs={spansMs[range]}
            empty={data === null && status !== 'loading' ? 'Unknown.' : 'No data yet.'}
          />
        ))}
      </div>
    </section>
  );
}

const noPoints: readonly ChartPoint[] = [];
