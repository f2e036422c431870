/** Generates the tables of docs/reference/limits.md from the table of limits. */
import { expectDefined, formatAmount, Limits, limitSections, ManualClock, type AdjustableName, type Limit } from '@jackdaw/base';
import { brokerConfigKeys, topicConfigKeys } from '@jackdaw/metadata';

/** Everything from this line on is generated. */
const marker = '<!-- The rest is generated from packages/base/src/limits. Do not edit it. -->';
const gibibyte = 1024 ** 3;
const millisecondsPer: Readonly<Record<string, number>> = { seconds: 1_000, minutes: 60_000, hours: 3_600_000 };

/** Returns the page with its tables replaced. */
export function limitsMarkdown(page: string): string {
  const sections = [...limitSections].map(([heading, rows]) => [heading, Object.entries(rows)] as const);
  const common = sections.flatMap(([, rows]) => rows.filter(([, { isCommon }]) => isCommon));
  const others = sections
    .map(([heading, rows]) => [heading, rows.filter(([, { isCommon }]) => !isCommon)] as const)
    .flatMap(([heading, rows]) => (rows.length === 0 ? [] : [`### ${heading}`, tableOf(rows)]));
  const introduction = page.slice(0, page.indexOf(marker));
  return `${[introduction + marker, '## Common limits', tableOf(common), '## Other limits', ...others].join('\n\n')}\n`;
}

function tableOf(rows: readonly (readonly [name: string, limit: Limit])[]): string {
  const lines = rows.map(([name, limit]) => {
    const key = limit.kind === 'fixed' ? '' : `\`${limit.key}\``;
    return `| ${limit.what} | ${defaultOf(name, limit)} | ${key} | ${limit.exceeded} |`;
  });
  return ['| limit | default | key | when exceeded |', '|---|---|---|---|', ...lines].join('\n');
}

function defaultOf(name: string, limit: Limit): string {
  if (limit.kind === 'fixed') return formatAmount(limit.value, limit.unit);
  if (limit.kind === 'kafka') {
    const key = expectDefined(topicConfigKeys.get(limit.key) ?? brokerConfigKeys.get(limit.key), `${limit.key} is a config`);
    const value = Number(key.defaultValue);
    return value >= 2 ** 31 - 1 ? 'no limit' : formatAmount(value * (millisecondsPer[key.unit ?? ''] ?? 1), limit.unit);
  }
  const [small, large] = [gibibyte, 8 * gibibyte].map((memoryBytes) =>
    formatAmount(new Limits({ clock: new ManualClock(), memoryBytes }).valueOf(name as AdjustableName), limit.unit),
  );
  return small === large ? `${small}` : `${small} → ${large}`;
}
