// Generates the Grafana dashboard that the Helm chart installs. It can also be imported directly. Usage: node
// scripts/dashboard.mjs
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const file = fileURLToPath(new URL('../deploy/helm/jackdaw/dashboards/jackdaw.json', import.meta.url));
const width = 24;
const rowHeight = 7;

/** Selects the broker-wide series rather than the per-topic ones. */
const whole = 'topic=""';
/** The request types whose latency is shown. Fetch is excluded, because its time is mostly spent waiting for records. */
const requests = 'request=~"Produce|Metadata|OffsetCommit"';

/** Rows of panels, each with a title, a unit, and its queries with their legends. `$own` selects the cluster and its brokers. */
const rows = [
  [
    ['Partitions without a leader', 'short', ['max(kafka_controller_kafkacontroller_offlinepartitionscount{$own})', 'offline']],
    [
      'Replicas that are missing',
      'short',
      ['sum(kafka_server_replicamanager_underreplicatedpartitions{$own})', 'under-replicated'],
      ['sum(kafka_server_replicamanager_underminisrpartitioncount{$own})', 'below min.insync.replicas'],
    ],
    ['Active controllers', 'short', ['sum(kafka_controller_kafkacontroller_activecontrollercount{$own})', 'controllers']],
    ['Brokers', 'short', ['sum(up{$own})', 'up'], ['max(kafka_controller_kafkacontroller_fencedbrokercount{$own})', 'fenced']],
  ],
  [
    [
      'Bytes of clients',
      'Bps',
      [`sum(rate(kafka_server_brokertopicmetrics_bytesin_total{$own,${whole}}[$__rate_interval]))`, 'written'],
      [`sum(rate(kafka_server_brokertopicmetrics_bytesout_total{$own,${whole}}[$__rate_interval]))`, 'read'],
    ],
    [
      'Records written',
      'cps',
      [`sum(rate(kafka_server_brokertopicmetrics_messagesin_total{$own,${whole}}[$__rate_interval]))`, 'records'],
    ],
    [
      'Requests, 99th percentile',
      'ms',
      [`max by (request) (kafka_network_requestmetrics_totaltimems{$own,quantile="0.99",${requests}})`, '{{request}}'],
    ],
  ],
  [
    [
      'Lag of consumer groups',
      'short',
      ['topk(10, sum by (consumergroup) (kafka_consumergroup_lag{$own}))', '{{consumergroup}}'],
    ],
    ['Size of topics on all brokers', 'bytes', ['topk(10, sum by (topic) (kafka_log_log_size{$own}))', '{{topic}}']],
    ['Leaders', 'short', ['kafka_server_replicamanager_leadercount{$own}', '{{instance}}']],
  ],
  [
    ['CPU', 'percentunit', ['rate(process_cpu_seconds_total{$own}[$__rate_interval])', '{{instance}}']],
    ['Memory', 'bytes', ['process_resident_memory_bytes{$own}', '{{instance}}']],
    [
      'Time in which a broker answered nobody',
      'percentunit',
      ['sum by (instance) (rate(jackdaw_eventloop_stall_seconds_total{$own}[$__rate_interval]))', '{{instance}}'],
    ],
    ['Connections', 'short', ['sum by (instance) (kafka_server_socket_server_metrics_connection_count{$own})', '{{instance}}']],
  ],
];

const datasource = { type: 'prometheus', uid: '${datasource}' };
let id = 0;
const panels = rows.flatMap((row, y) =>
  row.map(([title, unit, ...curves], x) => ({
    id: ++id,
    title,
    type: 'timeseries',
    datasource,
    gridPos: { h: rowHeight, w: width / row.length, x: (x * width) / row.length, y: y * rowHeight },
    fieldConfig: { defaults: { unit, min: 0, custom: { fillOpacity: 10, showPoints: 'never' } }, overrides: [] },
    targets: curves.map(([expr = '', legendFormat], n) => ({
      refId: String.fromCodePoint(65 + n),
      datasource,
      expr: expr.replaceAll('$own', 'job=~"$job"'),
      legendFormat,
    })),
  })),
);
const variables = [
  { name: 'datasource', type: 'datasource', query: 'prometheus' },
  {
    name: 'job',
    type: 'query',
    datasource,
    refresh: 2,
    includeAll: true,
    multi: true,
    query: 'label_values(kafka_server_brokerstate, job)',
  },
];
const board = {
  uid: 'jackdaw',
  title: 'Jackdaw',
  schemaVersion: 39,
  tags: ['jackdaw', 'kafka'],
  time: { from: 'now-1h', to: 'now' },
  refresh: '30s',
  templating: { list: variables },
  panels,
};
writeFileSync(file, `${JSON.stringify(board, null, 2)}\n`);
