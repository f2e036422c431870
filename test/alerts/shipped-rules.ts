/** Reads the alert rules and the dashboard that Jackdaw ships. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { root } from '../docs/manual.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Labels;
  readonly annotations: { readonly summary: string; readonly runbook_url: string };
}

export interface RuleFile {
  readonly groups: readonly { readonly rules: readonly Rule[] }[];
}

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
}

export const chart = `${root}deploy/helm/jackdaw`;
export const plainRuleFile = parse(readFileSync(`${chart}/files/alerts.yml`, 'utf8')) as RuleFile;
export const plainRules = rulesOf(plainRuleFile);
export const dashboard = JSON.parse(readFileSync(`${chart}/dashboards/jackdaw.json`, 'utf8')) as Dashboard;

export function rulesOf({ groups }: RuleFile): Rule[] {
  return groups.flatMap(({ rules }) => rules);
}

/** Returns the query's metrics, each with its label matchers. */
export function selectorsOf(query: string): string[] {
  return query.match(/\b(?:up|ALERTS|(?:kafka|jackdaw|process)_\w+)\b(?:\{[^}]*\})?/g) ?? [];
}

/** Whether every healthy broker that runs by itself lacks this selector's series. */
export function isAbsentWhenHealthy(selector: string): boolean {
  return /^(ALERTS|jackdaw_health_finding|jackdaw_broker_up)\b/.test(selector);
}
