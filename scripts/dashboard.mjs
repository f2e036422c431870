// Generates the Grafana dashboard that the Helm chart installs. It can also be imported directly. Usage: node
// scripts/dashboard.mjs
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const file = fileURLToPath(new URL('../deploy/helm/jackdaw/dashboards/jackdaw.json', import.meta.url));
const width = 24;
const rowHeight = 7;

/** Selects the broker-wide series rather than the per-topic ones. */
const whole = 'topic=""';
/** A legend for one broker. Only the brokers of a unit, which share an instance, have the second label. */
const broker = '{{instance}} {{broker}}';
/** The labels that identify a cluster, as in the alert rules. The dashboard shows one cluster at a time. */
const clusterLabels = ['job', 'namespace', 'cluster'];
/** @param {string[]} labels */
const matchersOf = (labels) => labels.map((label) => `${label}="$${label}"`).join(',');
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
    [
      'Active controllers',
      'short',
      ['sum(kafka_controller_kafkacontroller_activecontrollercount{$own}) or vector(0)', 'controllers'],
    ],
    [
      'Brokers',
      'short',
      ['count(kafka_server_brokerstate{$own}) or vector(0)', 'up'],
      ['max(kafka_controller_kafkacontroller_fencedbrokercount{$own})', 'fenced'],
    ],
  ],
  [
    ['Health findings', 'short', ['max by (kind, broker_id) (jackdaw_health_finding{$own})', '{{kind}} {{broker_id}}']],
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
    ['Lag of consumer groups', 'short', ['topk(10, max by (group) (jackdaw_group_lag_records{$own}))', '{{group}}']],
    [
      'Size of topics, on the brokers with metrics.per.partition',
      'bytes',
      ['topk(10, sum by (topic) (kafka_log_log_size{$own}))', '{{topic}}'],
    ],
    ['Leaders', 'short', ['kafka_server_replicamanager_leadercount{$own}', broker]],
  ],
  [
    ['CPU', 'percentunit', ['rate(process_cpu_seconds_total{$own}[$__rate_interval])', broker]],
    ['Memory', 'bytes', ['process_resident_memory_bytes{$own}', broker]],
    [
      'Time in which a broker answered nobody',
      'percentunit',
      ['sum by (instance, broker) (rate(jackdaw_eventloop_stall_seconds_total{$own}[$__rate_interval]))', broker],
    ],
    ['Connections', 'short', ['sum by (instance, broker) (kafka_server_socket_server_metrics_connection_count{$own})', broker]],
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
      expr: expr.replaceAll('$own', () => matchersOf(clusterLabels)),
      legendFormat,
    })),
  })),
);
const variables = [
  { name: 'datasource', type: 'datasource', query: 'prometheus' },
  ...clusterLabels.map((name, i) => ({
    name,
    type: 'query',
    datasource,
    refresh: 2,
    query: `label_values(jackdaw_memory_limit_bytes{${matchersOf(clusterLabels.slice(0, i))}}, ${name})`,
  })),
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
