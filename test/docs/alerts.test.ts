/**
 * Checks the alert rules and the dashboard against the manual. metrics.test.ts checks that the manual lists exactly the metrics
 * and labels that brokers expose, and links.test.ts that the heading of each runbook_url exists.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
import { faults, healthySamples } from '../alerts/faults.ts';
import { dashboard, plainRules, selectorsOf } from '../alerts/shipped-rules.ts';
import { root } from './manual.ts';

const reference = readFileSync(`${root}docs/reference/metrics.md`, 'utf8');
const labelsByMetric = new Map<string, readonly string[]>([
  ...Array.from(
    reference.matchAll(/^\| `([a-z_]+)` \|([^|]*)\|/gm),
    ([, name = '', labels = '']) => [name, labels.match(/\w+/g) ?? []] as const,
  ),
  // These come from Prometheus, its client library and a unit's supervisor.
  ['up', []],
  ['ALERTS', ['alertname']],
  ...['start_time_seconds', 'cpu_seconds_total', 'resident_memory_bytes'].map((name) => [`process_${name}`, []] as const),
  ['jackdaw_broker_up', ['broker_instance']],
]);
const targetLabels = ['job', 'namespace', 'cluster', 'instance', 'broker'];

/** Returns the metrics that do not exist, and the labels that none of the text's metrics has. */
function unknownNames(text: string): string[] {
  const unknown: string[] = [];
  const available = new Set(targetLabels);
  for (const selector of selectorsOf(text)) {
    const [name = ''] = selector.split('{');
    const labels = labelsByMetric.get(name.replace(/_bucket$/, ''))?.concat(targetLabels, name.endsWith('_bucket') ? 'le' : []);
    if (labels === undefined) return [name];
    for (const label of labels) available.add(label);
    for (const [, label = ''] of selector.matchAll(/[{,](\w+)[=!]/g))
      if (!labels.includes(label)) unknown.push(`${name} ${label}`);
  }
  const used = [...text.matchAll(/\b(?:by|on) \(([^)]*)\)|\$labels\.(\w+)/g)].flatMap(
    ([, list, one = '']) => list?.split(', ') ?? one,
  );
  return [...unknown, ...used.filter((label) => !available.has(label))];
}

test('the rules, the dashboard and the series of the rule tests use only metrics and labels that brokers expose', () => {
  const samples = [healthySamples(1, 0), ...faults.map((fault) => fault.samples(0))];
  const texts = [
    ...plainRules.map(({ expr, annotations }) => `${expr} ${annotations.summary}`),
    ...dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
    ...samples.flatMap((series) => Object.keys(series)),
  ];
  assert.deepEqual(
    texts.filter((text) => selectorsOf(text).length === 0),
    [],
  );
  assert.deepEqual([...new Set(texts.flatMap(unknownNames))], []);
});

test('the manual lists every rule with its severity and its remedy', () => {
  const page = readFileSync(`${root}docs/operate/monitoring.md`, 'utf8');
  const listed = ['critical', 'warning'].flatMap((severity) => {
    const section = page.split('\n## ').find((text) => text.toLowerCase().startsWith(severity)) ?? '';
    return Array.from(section.matchAll(/^\| `(\w+)` \|.*\]\((.*?)(#.+)\) \|$/gm), ([, alert, path = '', heading]) =>
      [alert, severity, `${posix.join('docs/operate', path === '' ? 'monitoring.md' : path)}${heading}`].join(' '),
    );
  });
  const shipped = plainRules.map(({ alert, labels, annotations }) =>
    [alert, labels['severity'], annotations.runbook_url].join(' '),
  );
  assert.deepEqual(listed.toSorted(), shipped.toSorted());
});
