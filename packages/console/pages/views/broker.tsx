// The page for one broker: its load, its configuration, and draining it before a shutdown.
import { useState } from 'preact/hooks';
import type { BrokerRow } from '../../src/contract.ts';
import { bytes, count, duration, plural, visibleLine } from '../format.ts';
import { Disk, Fault, State } from '../parts/broker-table.tsx';
import { ConfigTable } from '../parts/config-table.tsx';
import { DataScope } from '../parts/data-scope.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { HistoryCharts } from '../parts/history-charts.tsx';
import { Metric } from '../parts/metric.tsx';
import { Badge, Empty, When } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { linkTo } from '../state/route.ts';
import { can } from '../state/session.ts';
import { useBrokers } from './brokers.tsx';

export function Broker({ id }: { id: string }) {
  const brokers = useBrokers();
  const broker = brokers?.find((one) => String(one.id) === id);
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['brokers'])}>Brokers</a> <span class="quiet">/</span> {visibleLine(id)}
        </h1>
        {broker !== undefined && (
          <p class="summary">
            <State row={broker} />
            {broker.isController && <Badge tone="accent">controller</Badge>}
            <span>{visibleLine(`${broker.host}:${broker.port}`)}</span>
            {broker.startedAt !== null && (
              <span>
                started <When at={broker.startedAt} />
              </span>
            )}
          </p>
        )}
        {broker !== undefined && can('alterCluster') && <Drain broker={broker} />}
      </header>
      {broker !== undefined && <Fault row={broker} />}
      {broker === undefined && brokers !== null && <Empty>The cluster has no broker {visibleLine(id)}.</Empty>}
      {broker !== undefined && <Load broker={broker} />}
      {broker !== undefined && <HistoryCharts subject="brokers" name={id} />}
      {broker !== undefined && can('describeConfigs') && (
        <>
          <h2>Configuration</h2>
          <DataScope>
            <ConfigTable path={['brokers', id, 'config']} mayChange={can('alterConfigs')} />
          </DataScope>
        </>
      )}
    </>
  );
}

function Load({ broker }: { broker: BrokerRow }) {
  const { rates, produceMs } = broker;
  return (
    <dl class="figures">
      <Metric title="Leaders" value={count(broker.leaders)} note={`of ${plural(broker.replicas, 'replica')}`} />
      <Metric
        title="Bytes in"
        value={rates === null ? '–' : `${bytes(rates.bytesIn)}/s`}
        note={rates === null ? '' : `${count(rates.recordsIn)} records/s`}
      />
      <Metric
        title="Bytes out"
        value={rates === null ? '–' : `${bytes(rates.bytesOut)}/s`}
        note={rates === null ? '' : `${count(rates.requests)} requests/s`}
      />
      <Metric title="Produce, p99" value={produceMs === null ? '–' : duration(produceMs)} note="last few seconds" />
      <div>
        <dt>Disk</dt>
        <dd>
          <Disk row={broker} />
        </dd>
      </div>
    </dl>
  );
}

function Drain({ broker }: { broker: BrokerRow }) {
  const [isConfirming, setIsConfirming] = useState(false);
  const { id, state, leaders } = broker;
  const isDraining = state === 'draining';
  if (state !== 'online' && !isDraining) return null;
  const action = isDraining ? 'restore' : 'drain';
  return (
    <div class="buttons">
      <button type="button" onClick={() => setIsConfirming(true)}>
        {isDraining ? 'Restore' : 'Drain'}
      </button>
      {isConfirming && (
        <Dialog
          title={isDraining ? `Restore broker ${id}` : `Drain broker ${id}`}
          action={isDraining ? 'Restore' : 'Drain'}
          onClose={() => setIsConfirming(false)}
          onConfirm={() => call(['brokers', String(id), action], { method: 'POST', body: {} })}
        >
          <p>
            {isDraining
              ? 'Replicas and leaders will be assigned to this broker again.'
              : `Its ${plural(leaders, 'leader')} and all its replicas will be moved to other brokers, so that it can be ` +
                'stopped.'}
          </p>
        </Dialog>
      )}
    </div>
  );
}
