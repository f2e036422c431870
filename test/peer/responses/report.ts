/** Prints the differences between the clusters, and checks them against the list of known ones. */
import type { Comparison, Found } from './comparison.ts';
import { knownDifferences, type KnownDifference } from './known-differences.ts';

export interface ReportOptions {
  readonly kafkaVersion: string;
  /** Whether all requests were sent, in which case every expected difference must have occurred. */
  readonly isWhole: boolean;
  readonly expected?: readonly KnownDifference[];
}

/** Prints unexpected differences, and expected ones that did not occur. Returns whether there were any. */
export function report(
  { found, answers }: Pick<Comparison, 'found' | 'answers'>,
  { kafkaVersion, isWhole, expected = knownDifferences }: ReportOptions,
): boolean {
  const unexpected = found.filter((one) => !isKnown(one, expected));
  for (const { api, label, path, kafka, jackdaw, versions, identity } of unexpected) {
    const range = versions.length === 1 ? `${versions[0]}` : `${versions[0]}–${versions.at(-1)}`;
    const who = identity === undefined ? '' : `${identity}, `;
    console.log(`${who}${api} v${range}, ${label}: ${path === '' ? 'the whole response' : path}`);
    console.log(`    Kafka    ${shown(kafka)}\n    Jackdaw  ${shown(jackdaw)}`);
  }
  const unmet = isWhole ? expected.filter((known) => !found.some((one) => matches(known, one))) : [];
  for (const { api, label = 'all questions', path } of unmet) console.log(`no difference any more: ${api}, ${label}: ${path}`);
  const known = found.length - unexpected.length;
  console.log(
    `${answers} responses compared with Kafka ${kafkaVersion}: ${unexpected.length} differences, and ${known} known ones`,
  );
  return unexpected.length + unmet.length > 0;
}

export function isKnown(found: Found, expected: readonly KnownDifference[]): boolean {
  return expected.some((known) => matches(known, found));
}

function matches({ api, label, path }: KnownDifference, found: Found): boolean {
  if (api !== found.api || (label !== undefined && label !== found.label)) return false;
  const foundPath = path.includes('(') ? found.path : found.path.replaceAll(/\([^)]*\)/g, '');
  return path === '' || foundPath === path || foundPath.startsWith(`${path}.`);
}

function shown(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > 300 ? `${text.slice(0, 300)}…` : text;
}
