/** Turns a timeline of scrapes and the expected alerts into a test for `promtool test rules`, and runs it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory, removeDirectory } from '@jackdaw/harness';
import { runProgram } from '../clients/matrix/run-program.ts';
import type { Samples } from './faults.ts';
import { findProgram } from './programs.ts';
import type { Labels, RuleFile } from './shipped-rules.ts';

export interface Target {
  readonly labels: Labels;
  readonly scrape: (minute: number) => Samples;
}

export interface Expectations {
  /** PromQL queries, each with the labels of its results. Every result has the value 1. */
  readonly queries: readonly { readonly minute: number; readonly expr: string; readonly results: readonly Labels[] }[];
  readonly alerts?: readonly {
    readonly minute: number;
    readonly name: string;
    readonly labels: Labels;
    readonly annotations: Labels;
  }[];
}

const promtool = await findProgram('promtool');
/** The interval of scrapes and evaluations, as in the chart. */
const interval = '30s';
export const stepMinutes = 0.5;

export async function expectInPromtool(
  rules: RuleFile,
  targets: readonly Target[],
  { queries, alerts = [] }: Expectations,
): Promise<void> {
  const lastMinute = Math.max(...queries.map(({ minute }) => minute));
  const test = {
    interval,
    input_series: targets.flatMap((target) => seriesOf(target, lastMinute)),
    promql_expr_test: queries.map(({ minute, expr, results }) => ({
      eval_time: `${minute * 60}s`,
      expr,
      exp_samples: results.map((labels) => ({ labels: `{${matchersOf(labels)}}`, value: 1 })),
    })),
    alert_rule_test: alerts.map(({ minute, name, labels, annotations }) => ({
      eval_time: `${minute * 60}s`,
      alertname: name,
      exp_alerts: [{ exp_labels: labels, exp_annotations: annotations }],
    })),
  };
  const cwd = makeDirectory('alerts');
  writeFileSync(join(cwd, 'rules.yml'), JSON.stringify(rules));
  writeFileSync(
    join(cwd, 'test.yml'),
    JSON.stringify({ rule_files: ['rules.yml'], evaluation_interval: interval, tests: [test] }),
  );
  const { code, output, errors } = await runProgram(promtool, ['test', 'rules', 'test.yml'], { cwd, silenceMs: 120_000 });
  removeDirectory(cwd);
  assert.equal(code, 0, output + errors);
}

export function matchersOf(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${value}"`)
    .join(',');
}

/** As after a real scrape, a series that is missing is stale at once. */
function seriesOf({ labels, scrape }: Target, lastMinute: number): { series: string; values: string }[] {
  const scrapes = Array.from({ length: lastMinute / stepMinutes + 1 }, (_, i) => scrape(i * stepMinutes));
  return Array.from(new Set(scrapes.flatMap((samples) => Object.keys(samples))), (name) => ({
    series: name.endsWith('}') ? `${name.slice(0, -1)},${matchersOf(labels)}}` : `${name}{${matchersOf(labels)}}`,
    values: scrapes.map((samples) => samples[name] ?? 'stale').join(' '),
  }));
}
