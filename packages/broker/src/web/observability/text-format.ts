/**
 * Renders the metric families that grow with topics, partitions or groups in Prometheus' text format, a few lines at a time. Such
 * a family may have ten thousand series, which prom-client would copy and render in one event-loop turn (decision 0019).
 */
import type { Family, Labels } from '../../runtime/metrics/family.ts';

/** A sample's labels may be pre-rendered by {@link labelsText}, for labels that many families share. */
export type StreamedFamily = Family<Labels | string>;

const linesInPart = 100;

/** Renders a family in parts. A family without samples is omitted. */
export function* familyParts({ name, help, type, samples }: StreamedFamily): Generator<string> {
  let text = '';
  let lines = 0;
  for (const { labels, value } of samples()) {
    if (lines === 0) text = `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
    text += `${name}${typeof labels === 'string' ? labels : labelsText(labels)} ${numberText(value)}\n`;
    if (++lines % linesInPart > 0) continue;
    yield text;
    text = '';
  }
  if (text !== '') yield text;
}

export function labelsText(labels: Labels): string {
  const parts = Object.entries(labels).map(([name, value]) => `${name}="${escaped(String(value))}"`);
  return parts.length === 0 ? '' : `{${parts.join(',')}}`;
}

function escaped(text: string): string {
  if (!/[\\"\n]/.test(text)) return text;
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf';
  if (value === Number.NEGATIVE_INFINITY) return '-Inf';
  return String(value);
}
