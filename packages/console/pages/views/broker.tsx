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
import { Badge, Command, Empty, When } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { clusterCommand } from '../state/command.ts';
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
        {broker !== undefined && can('alterConfigs') && <Drain broker={broker} />}
      </header>
      {broker !== undefined && <Fault row={broker} />}
      {broker !== undefined && <DrainStatus broker={broker} />}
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

function DrainStatus({ broker: { id, state, drain, replicas } }: { broker: BrokerRow }) {
  if (drain === undefined) return null;
  if (drain === 'moving')
    return (
      <p class="note" role="status">
        Moving its {plural(replicas, 'replica')} to other brokers.
      </p>
    );
  if (drain === 'paused') {
    return (
      <p class="note warn" role="status">
        No replica moves until <a href={linkTo(['moves'])}>balancing is resumed</a>.
      </p>
    );
  }
  return (
    <div class="note good" role="status">
      <p>This broker has no replicas left. To remove it from the cluster, {state === 'draining' && 'stop it and '}run:</p>
      <Command text={clusterCommand(`broker remove ${id}`)} />
    </div>
  );
}

function Drain({ broker: { id, drain, leaders } }: { broker: BrokerRow }) {
  // The dialog keeps the action that was clicked, even if another user drains or restores the broker meanwhile.
  const [chosen, setChosen] = useState<'Drain' | 'Restore' | null>(null);
  const offered = drain === undefined ? 'Drain' : 'Restore';
  return (
    <div class="buttons">
      <button type="button" onClick={() => setChosen(offered)}>
        {offered}
      </button>
      {chosen !== null && (
        <Dialog
          title={`${chosen} broker ${id}`}
          action={chosen}
          onClose={() => setChosen(null)}
          onConfirm={() => call(['brokers', String(id), chosen.toLowerCase()], { method: 'POST', body: {} })}
        >
          <p>
            {chosen === 'Restore'
              ? 'Replicas and leaders will be assigned to this broker again.'
              : `Its ${plural(leaders, 'leader')} and all its replicas will move to other brokers, so that it can be stopped.`}
          </p>
        </Dialog>
      )}
    </div>
  );
}
