// The Overview page: cluster health with reasons, brokers, the timeline and the partition map.
import type { BrokerRow, HistoryPoint, Overview as OverviewData, Verdict } from '../../src/contract.ts';
import { bytes, count, duration, plural, short } from '../format.ts';
import { Attention } from '../overview/attention.tsx';
import { FailureRisks } from '../overview/failure-risks.tsx';
import { PartitionMap } from '../overview/partition-map.tsx';
import { Timeline } from '../overview/timeline.tsx';
import { BrokerTable } from '../parts/broker-table.tsx';
import { Chart } from '../parts/chart.tsx';
import { DataScope } from '../parts/data-scope.tsx';
import { decimalSteps } from '../parts/line-chart.ts';
import { Metric } from '../parts/metric.tsx';
import { Prose } from '../parts/texts.tsx';
import { historyPoints, lostSince, overview } from '../state/live.ts';
import { linkTo } from '../state/route.ts';

export function Overview() {
  const data = overview.value;
  if (data === null) return <div class="skeleton tall" role="status" aria-label="Loading" />;
  return (
    <div class="overview">
      <VerdictPanel data={data} />
      <DataScope title="Stuck groups and dead letters are unknown">
        <Attention />
      </DataScope>
      <Metrics data={data} />
      <div class="columns">
        <div class="main-column">
          <DataScope>
            <PartitionMap brokers={data.brokers} partitions={data.partitions} />
          </DataScope>
          <section class="panel" aria-label="Brokers">
            <header>
              <h2>
                <a href={linkTo(['brokers'])}>Brokers</a>
              </h2>
            </header>
            <BrokerTable brokers={data.brokers} />
          </section>
          <Graphs points={historyPoints.value} />
        </div>
        <Timeline />
      </div>
    </div>
  );
}

const verdicts: Readonly<Record<Verdict, { text: string; tone: string }>> = {
  healthy: { text: 'Healthy', tone: 'good' },
  degraded: { text: 'Degraded', tone: 'warn' },
  unavailable: { text: 'Unavailable', tone: 'bad' },
};

function VerdictPanel({ data }: { data: OverviewData }) {
  // While disconnected, the cluster's health is unknown.
  const { text, tone } = lostSince.value === null ? verdicts[data.verdict] : { text: 'Disconnected', tone: 'warn' };
  const online = data.brokers.filter(({ state }) => state === 'online').length;
  return (
    <section class={`verdict ${tone}`} aria-label="Health" aria-live="polite">
      <h1>
        <i class={`dot ${tone}`} />
        {text}
      </h1>
      <div>
        {lostSince.value !== null ? (
          <p>This page shows the last known state.</p>
        ) : data.reasons.length === 0 ? (
          <p>
            {plural(online, 'broker')} online, {plural(data.topics, 'topic')}, {plural(data.partitions, 'partition')}, all in
            sync.
          </p>
        ) : (
          <ul>
            {data.reasons.map((reason) => (
              <li key={reason}>
                <Prose text={reason} />
              </li>
            ))}
          </ul>
        )}
        {data.unknown.map((fact) => (
          <p key={fact} class="quiet">
            Unknown: {fact}.
          </p>
        ))}
      </div>
      <p class="controller">
        {data.controllerId === null ? 'No controller' : `Controller: broker ${data.controllerId}`}
        <span class="quiet"> · term {count(data.term)}</span>
      </p>
      {data.quorumRisk !== null && <p class="risk">At risk: {data.quorumRisk}. Add another voter.</p>}
      <FailureRisks risks={data.failureRisks} />
      {data.loneBrokerWarning !== undefined && (
        <p class="risk">
          <Prose text={data.loneBrokerWarning} />.
        </p>
      )}
      {data.volumeWarning !== undefined && (
        <p class="risk">
          Warning: <Prose text={data.volumeWarning} />.
        </p>
      )}
    </section>
  );
}

function Metrics({ data }: { data: OverviewData }) {
  const { rates } = data;
  // Only a controller marks partitions as offline.
  const isOfflineUnknown = data.offline === 0 && data.brokers.some(({ isUnreachable }) => isUnreachable);
  return (
    <dl class="figures">
      <Metric title="Bytes in" value={`${bytes(rates.bytesIn)}/s`} note={`${short(rates.recordsIn)} records/s`} />
      <Metric title="Bytes out" value={`${bytes(rates.bytesOut)}/s`} note={`${short(rates.requests)} requests/s`} />
      <Metric
        title="Stored"
        value={`${data.brokers.some((broker) => broker.rates === null) ? '≥ ' : ''}${bytes(data.bytes)}`}
        note={fullestDisk(data.brokers)}
      />
      <Metric
        title="Under-replicated"
        value={count(data.underReplicated)}
        note={data.underMinIsr === 0 ? 'partitions' : `${count(data.underMinIsr)} under min ISR (acks=all fails)`}
        tone={data.underReplicated === 0 ? '' : 'warn'}
      />
      <Metric
        title="Offline"
        value={isOfflineUnknown ? 'unknown' : count(data.offline)}
        note="partitions"
        tone={data.offline > 0 ? 'bad' : isOfflineUnknown ? 'warn' : ''}
      />
      <Metric
        title="Reassignments"
        value={count(data.moving)}
        note={data.isBalancePaused ? 'balancing is paused' : 'partitions'}
        href={linkTo(['moves'])}
      />
    </dl>
  );
}

function fullestDisk(brokers: readonly BrokerRow[]): string {
  const shares = brokers.flatMap(({ disk }) => (disk === null ? [] : [1 - disk.free / disk.total]));
  return shares.length === 0 ? 'on all brokers' : `disks up to ${Math.round(Math.max(...shares) * 100)} % full`;
}

const traffic = [
  { title: 'bytes in', color: '--accent', value: ({ bytesIn }: HistoryPoint) => bytesIn },
  { title: 'bytes out', color: '--second', value: ({ bytesOut }: HistoryPoint) => bytesOut },
];
const latency = [
  { title: 'produce', color: '--accent', value: ({ produceMs }: HistoryPoint) => produceMs },
  { title: 'fetch', color: '--second', value: ({ fetchMs }: HistoryPoint) => fetchMs },
];
const latencySteps = [0.1, 0.2, 0.5, ...decimalSteps];
const rate = (value: number) => `${bytes(value)}/s`;

function Graphs({ points }: { points: readonly HistoryPoint[] }) {
  return (
    <div class="graphs">
      <Chart title="Traffic" lines={traffic} format={rate} points={points} empty="No data yet." />
      <Chart
        title="Latency, p99"
        lines={latency}
        format={duration}
        steps={latencySteps}
        points={points}
        empty="No produces or fetches."
      />
    </div>
  );
}
