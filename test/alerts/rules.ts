/**
 * Tests every alert rule with promtool, both in the plain file and as the Helm chart renders it. A second cluster is scraped in
 * every test. It needs helm and Prometheus, so a CI step runs it instead of `npm test`.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { isProgram, runProgram } from '../clients/matrix/run-program.ts';
import {
  activeControllers,
  failedWrites,
  faults,
  finding,
  healthySamples,
  offlinePartitions,
  partitionLag,
  stalledSeconds,
  stallSeconds,
  startTime,
  underMinIsr,
  underReplicated,
  type Fault,
  type Samples,
} from './faults.ts';
import { expectInPromtool, stepMinutes, type Expectations, type Target } from './promtool.ts';
import { chart, plainRuleFile, rulesOf, type Labels, type RuleFile } from './shipped-rules.ts';

/** Returns the series of a broker that differ from a healthy one's. A target that is `gone` has left service discovery. */
type Timeline = (nodeId: number, minute: number) => Samples | 'down' | 'gone';
type Query = Expectations['queries'][number];

interface Installation {
  readonly rules: RuleFile;
  /** The labels of the cluster under test, and those of the healthy clusters beside it. */
  readonly cluster: Labels;
  readonly others: readonly Labels[];
}

const onsetMinute = 2;
const release = { job: 'demo-jackdaw-brokers', namespace: 'events' };
const noHelm = !isProgram('helm') && 'needs helm';

describe('the plain rules', () => {
  const cluster = { job: 'jackdaw', namespace: 'events', cluster: 'east' };
  const others = [{ job: 'jackdaw-test' }, { namespace: 'test' }, { cluster: 'west' }].map((other) => ({ ...cluster, ...other }));
  const installation = { rules: plainRuleFile, cluster, others };
  testRules(installation, []);

  test('a cluster that gets another label is not down', () => {
    const target = (labels: Labels, isScraped: (minute: number) => boolean): Target => ({
      labels: { job: 'jackdaw', instance: 'host-1', ...labels },
      scrape: (minute) => (isScraped(minute) ? healthySamples(1, minute * 60) : {}),
    });
    const targets = [target({}, (minute) => minute < 2), target({ cluster: 'east' }, (minute) => minute >= 2)];
    return expectInPromtool(plainRuleFile, targets, { queries: [everFired(installation, 10, [])] });
  });
});

describe("the chart's rules", { skip: noHelm }, async () => {
  const installation = { rules: await render(true), cluster: release, others: [{ ...release, namespace: 'test' }] };
  testRules(installation, ['BrokersMissing']);

  test('BrokersMissing fires for a pod that is not scheduled', () =>
    run(installation, (nodeId) => (nodeId === 3 ? 'gone' : {}), { queries: [everFired(installation, 5, ['BrokersMissing'])] }));

  test('the faults of another release fire nothing', () => {
    const broken = Object.assign({}, ...faults.map(({ samples }) => samples(0))) as Samples;
    const targets = [...targetsOf(release, () => ({})), ...targetsOf({ ...release, namespace: 'test' }, () => broken)];
    return expectInPromtool(installation.rules, targets, { queries: [everFired(installation, 15, [])] });
  });

  test('having no target at all is a fault only with the ServiceMonitor', async () => {
    await run(installation, () => 'gone', { queries: [everFired(installation, 10, ['BrokersMissing'])] });
    const unmonitored = { ...installation, rules: await render(false) };
    await run(unmonitored, () => 'gone', { queries: [everFired(installation, 10, [])] });
    await run(unmonitored, (nodeId) => (nodeId === 3 ? 'gone' : {}), {
      queries: [everFired(installation, 5, ['BrokersMissing'])],
    });
  });
});

/** `missingAlerts` are the alerts that only this installation has for targets that are gone. */
function testRules(installation: Installation, missingAlerts: readonly string[]): void {
  test('every rule has a test', () => {
    const tested = new Set(['ClusterDown', ...missingAlerts, ...faults.map(({ alert }) => alert)]);
    assert.deepEqual(new Set(rulesOf(installation.rules).map(({ alert }) => alert)), tested);
  });

  for (const fault of faults) {
    test(`only ${fault.alert} fires for ${fault.title}, outlasts a missed scrape, and resolves`, () =>
      testFault(installation, fault));
  }

  for (const hasNewAddresses of [false, true]) {
    test(`a rolling restart with ${hasNewAddresses ? 'new' : 'the same'} addresses fires nothing`, () => {
      const targets = [...restartedTargets(installation.cluster, hasNewAddresses), ...healthyNeighbors(installation)];
      return expectInPromtool(installation.rules, targets, { queries: [everFired(installation, 25, [])] });
    });
  }

  const unit: Samples = { ...withoutSeries(), up: 1, 'jackdaw_broker_up{broker="7",broker_instance="1"}': 0 };
  const outages = [
    ['targets are down', 'down', ['BrokerDown']],
    ['targets are gone', 'gone', missingAlerts],
    ['supervisors have no broker', unit, ['BrokerDown']],
  ] as const;
  for (const [title, outage, warnings] of outages) {
    test(`the critical alerts keep firing while all ${title}, and resolve when the brokers return`, () => {
      const failing = { [activeControllers]: 0, [offlinePartitions]: 1, [underMinIsr]: 1 };
      const earlier = ['NoSingleController', 'PartitionsRefuseWrites', 'PartitionsWithoutLeader'];
      const timeline: Timeline = (_, minute) => (minute < 2 || minute > 70 ? {} : minute < 4 ? failing : outage);
      const queries = [
        firing(installation, 4, earlier),
        firing(installation, 70, ['ClusterDown', ...earlier, ...warnings]),
        firing(installation, 70.5, []),
      ];
      return run(installation, timeline, { queries });
    });
  }

  test('a sudden outage fires ClusterDown within 30 s', () =>
    run(installation, (_, minute) => (minute < 2 ? {} : 'down'), {
      queries: [firing(installation, 2.5, ['ClusterDown', 'NoSingleController'])],
    }));

  test("a group's alerts keep firing while it moves to another coordinator", () => {
    const timeline: Timeline = (nodeId, minute) => {
      if (nodeId === 1)
        return minute < 12
          ? { [partitionLag]: 150_000, [stalledSeconds]: 400 }
          : { [partitionLag]: null, [stalledSeconds]: null };
      return nodeId === 2 && minute >= 13 ? { [partitionLag]: 150_000, [stalledSeconds]: (minute - 13) * 60 } : {};
    };
    const queries = minutesBetween(11, 22).map((minute) =>
      firing(installation, minute, ['ConsumersFallBehind', 'ConsumersStuck']),
    );
    return run(installation, timeline, { queries });
  });
}

function testFault(installation: Installation, fault: Fault): Promise<void> {
  const { alert: name, samples, reporters = [1], withinMinutes, resolveMinutes = 5, summary } = fault;
  const rule = rulesOf(installation.rules).find(({ alert }) => alert === name) ?? assert.fail(`no rule ${name}`);
  const firesAt = onsetMinute + withinMinutes;
  const [missedAt, curedAt] = [firesAt + 1, firesAt + 2];
  const timeline: Timeline = (nodeId, minute) => {
    if (nodeId === 1 && minute === missedAt) return 'down';
    if (minute < onsetMinute || !reporters.includes(nodeId)) return {};
    if (minute < curedAt) return samples((minute - onsetMinute) * 60);
    // The cure leaves the counters and the start time as they were.
    const last = Object.entries(samples((curedAt - onsetMinute) * 60));
    return Object.fromEntries(last.filter(([series]) => /_total\b|^process_/.test(series)));
  };
  const labels = { ...installation.cluster, ...fault.labels, ...rule.labels };
  const endMinute = curedAt + resolveMinutes;
  return run(installation, timeline, {
    alerts: [{ minute: firesAt, name, labels, annotations: { ...rule.annotations, summary } }],
    queries: [
      ...minutesBetween(firesAt, curedAt - stepMinutes).map((minute) => firing(installation, minute, [name])),
      firing(installation, endMinute, []),
      everFired(installation, endMinute, [name]),
    ],
  });
}

/** Each broker is down for two scrapes, and has caught up two scrapes later. It then fails a few writes, and pauses once. */
function restartedTargets(cluster: Labels, hasNewAddresses: boolean): Target[] {
  const stopOf = (nodeId: number): number => 2.5 * nodeId;
  const timeline: Timeline = (nodeId, minute) => {
    const sinceStop = minute - stopOf(nodeId);
    if (sinceStop >= 0 && sinceStop < 1) return 'down';
    const restarting = [1, 2, 3].find((id) => minute >= stopOf(id) && minute < stopOf(id) + 2);
    const controller = minute < stopOf(1) ? 1 : minute === stopOf(1) ? null : minute < stopOf(2) ? 2 : 1;
    const counters = Object.keys(healthySamples(nodeId, 0)).filter((series) => series.endsWith('_total'));
    return {
      [activeControllers]: Number(nodeId === controller),
      ...(restarting !== undefined && { [underReplicated]: 5, ...finding('broker_down', 'degraded', String(restarting)) }),
      ...(nodeId === controller &&
        minute === stopOf(2) + 1 && {
          'jackdaw_sidelined_since_timestamp_seconds{broker_id="2",reason="catching-up",detail=""}': minute * 60,
        }),
      ...(sinceStop >= 1 && {
        ...Object.fromEntries(counters.map((series) => [series, 0])),
        [startTime]: minute * 60 - (sinceStop - 1) * 60,
        [failedWrites]: 6 * Math.min(sinceStop - 1, 1.5),
        [stallSeconds]: sinceStop === 1 ? 0 : 40,
      }),
    };
  };
  if (!hasNewAddresses) return targetsOf(cluster, timeline);
  const isNew = (nodeId: number, minute: number): boolean => minute > stopOf(nodeId);
  return [
    ...targetsOf(cluster, (nodeId, minute) => (isNew(nodeId, minute) ? 'gone' : timeline(nodeId, minute))),
    ...targetsOf(cluster, (nodeId, minute) => (isNew(nodeId, minute) ? timeline(nodeId, minute) : 'gone'), 'new'),
  ];
}

function run(installation: Installation, timeline: Timeline, expectations: Expectations): Promise<void> {
  const targets = [...targetsOf(installation.cluster, timeline), ...healthyNeighbors(installation)];
  return expectInPromtool(installation.rules, targets, expectations);
}

function healthyNeighbors({ others }: Installation): Target[] {
  return others.flatMap((labels, i) => targetsOf(labels, () => ({}), `other${i}`));
}

function targetsOf(cluster: Labels, timeline: Timeline, host = 'host'): Target[] {
  return [1, 2, 3].map((nodeId) => ({
    labels: { ...cluster, instance: `${host}-${nodeId}` },
    scrape: (minute) => {
      const state = timeline(nodeId, minute);
      if (state === 'gone') return {};
      return state === 'down' ? { up: 0 } : { ...healthySamples(nodeId, minute * 60), ...state };
    },
  }));
}

function withoutSeries(): Samples {
  return Object.fromEntries(Object.keys(healthySamples(1, 0)).map((series) => [series, null]));
}

/** Expects these alerts in the cluster under test, and none in any other. */
function firing(
  { cluster }: Installation,
  minute: number,
  names: readonly string[],
  series = 'ALERTS{alertstate="firing"}',
): Query {
  const expr = `max by (alertname, job, namespace, cluster) (${series})`;
  return { minute, expr, results: names.map((alertname) => ({ alertname, ...cluster })) };
}

function everFired(installation: Installation, minute: number, names: readonly string[]): Query {
  return firing(installation, minute, names, 'max_over_time(ALERTS{alertstate="firing"}[1d])');
}

function minutesBetween(first: number, last: number): number[] {
  return Array.from({ length: (last - first) / stepMinutes + 1 }, (_, i) => first + i * stepMinutes);
}

async function render(hasServiceMonitor: boolean): Promise<RuleFile> {
  const values = `metrics.prometheusRule.enabled=true,metrics.serviceMonitor.enabled=${hasServiceMonitor}`;
  const args = ['template', 'demo', chart, '-n', release.namespace, '--set', `${values},listeners.client.protocol=PLAINTEXT`];
  const { output, errors } = await runProgram('helm', args, { silenceMs: 60_000 });
  const manifests = parseAllDocuments(output).map((document) => document.toJS() as { kind: string; spec: RuleFile } | null);
  return manifests.find((manifest) => manifest?.kind === 'PrometheusRule')?.spec ?? assert.fail(errors);
}
