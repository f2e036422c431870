// The page for one client: each of its instances, with the metrics of the last push.
import type { ClientDetails, ClientInstanceDetail } from '../../src/contract.ts';
import { duration, plural, visibleLine } from '../format.ts';
import { Skeleton, Table, type Column } from '../parts/table.tsx';
import {
  brokersText,
  CoverageNotes,
  Failures,
  Latency,
  NotReported,
  TelemetryBadge,
  telemetryTexts,
} from '../parts/telemetry.tsx';
import { Empty, Name, Problem } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { linkTo, route } from '../state/route.ts';

type Series = ClientInstanceDetail['series'][number] & { readonly index: number };

const refreshMs = 3000;
const maxShownInstances = 50;
const decimal = new Intl.NumberFormat('en', { maximumFractionDigits: 3 });

const columns: readonly Column<Series>[] = [
  { id: 'name', title: 'Metric', cell: ({ name }) => <Name text={name} /> },
  { id: 'labels', title: 'Labels', cell: ({ labels }) => <Labels labels={labels} /> },
  { id: 'kind', title: 'Kind', isMinor: true, cell: ({ kind }) => kind },
  {
    id: 'value',
    title: 'Value',
    isNumber: true,
    cell: ({ value }) => (value === null ? <NotReported /> : decimal.format(value)),
  },
];

export function Client() {
  const query = Object.fromEntries(route.value.query);
  const { data } = useApi<ClientDetails>(['clients', 'metrics'], { query, everyMs: refreshMs });
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['clients'])}>Clients</a> <span class="quiet">/</span> <Name text={query['clientId'] ?? ''} />
        </h1>
      </header>
      {data === null && <Skeleton />}
      {data !== null && <CoverageNotes coverage={data} />}
      {data?.clients.length === 0 && <Empty>No connection of this client was found.</Empty>}
      {data?.clients.map((client) => (
        <Connections key={JSON.stringify([client.user, client.address, client.software, client.version])} client={client} />
      ))}
    </>
  );
}

function Connections({ client }: { client: ClientDetails['clients'][number] }) {
  const { software, version, instances } = client;
  return (
    <section class="client">
      <p class="summary">
        <TelemetryBadge telemetry={client.telemetry} />
        <Name text={software === null ? 'unknown software' : `${software} ${version ?? ''}`} />
        <Name text={`${client.user} at ${client.address}`} />
        <span>{`${plural(client.connections, 'connection')} to ${brokersText(client.brokers)}`}</span>
        <span>{plural(client.requests, 'request')}</span>
      </p>
      {client.telemetry !== 'reporting' && <p class="quiet">{telemetryTexts[client.telemetry].explanation}</p>}
      {instances.slice(0, maxShownInstances).map((instance) => (
        <Instance key={instance.instanceId} instance={instance} />
      ))}
      {instances.length > maxShownInstances && (
        <p class="quiet">
          {plural(instances.length - maxShownInstances, 'more instance')}. Use jackdaw client describe to see all.
        </p>
      )}
    </section>
  );
}

function Instance({ instance }: { instance: ClientInstanceDetail }) {
  const { instanceId, pushAgeMs, pushError, series, omittedSeries } = instance;
  return (
    <>
      <h2>Instance {visibleLine(instanceId)}</h2>
      {pushError !== null && <Problem text={`Broker ${instance.brokerId} rejected the last push with ${pushError}.`} />}
      <Labels labels={instance.attributes} />
      <dl class="figures">
        <div>
          <dt>Latency</dt>
          <dd>
            <Latency ms={instance.latencyAvgMs} />
          </dd>
        </div>
        <div>
          <dt>Max latency</dt>
          <dd>
            <Latency ms={instance.latencyMaxMs} />
          </dd>
        </div>
        <div>
          <dt>Retries</dt>
          <dd>
            <Failures value={instance.retries} />
          </dd>
        </div>
        <div>
          <dt>Errors</dt>
          <dd>
            <Failures value={instance.errors} />
          </dd>
        </div>
        <div>
          <dt>Last push, every {duration(instance.pushIntervalMs)}</dt>
          <dd>{pushAgeMs === null ? <NotReported /> : `${duration(pushAgeMs)} ago`}</dd>
        </div>
      </dl>
      {series.length > 0 && (
        <Table
          label={`Metrics of instance ${instanceId}`}
          columns={columns}
          rows={series.map((one, index) => ({ ...one, index }))}
          keyOf={({ index }) => index}
        />
      )}
      {omittedSeries > 0 && (
        <p class="note warn">Limits leave out {plural(omittedSeries, 'series', 'series')}. Subscribe to fewer metrics.</p>
      )}
    </>
  );
}

function Labels({ labels }: { labels: Readonly<Record<string, string>> }) {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return pairs.length === 0 ? null : <Name text={pairs.join(', ')} />;
}
