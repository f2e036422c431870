/**
 * Prints a mirror's preview: a table of topics, followed by the totals and the groups.
 */
import { abridged } from '@jackdaw/mirror';
import { formatBytes } from '../input/quantities.ts';
import type { Output } from '../output/output.ts';
import { escapeControls } from '../output/table.ts';
import type { Preview, PreviewedTopic } from './preview.ts';

const maxShownGroups = 20;

export async function printPreview(out: Output, { topics, freeBytes, groupProblems }: Preview): Promise<void> {
  await out.listing({
    rows: topics,
    columns: [
      { header: 'TOPIC', value: ({ name }) => name },
      { header: 'HERE', value: ({ nameHere }) => nameHere },
      { header: 'PARTITIONS', align: 'right', value: ({ partitions }) => partitions },
      { header: 'SIZE', align: 'right', value: ({ sizeBytes }) => sizeText(sizeBytes) },
      { header: 'REPLICAS', align: 'right', value: ({ replicationFactor }) => replicationFactor },
      { header: 'GROUPS', align: 'right', value: ({ groups }) => groups.length },
      { header: 'NOT COPIED', value: notCopied, tone: () => 'warn' },
    ],
    name: ({ name }) => name,
    whenEmpty: 'the source has no matching topics yet',
  });
  const copied = topics.filter(({ obstacle }) => obstacle === null);
  if (copied.length > 0) printTotals(out, copied, freeBytes);
  const groups = [...new Set(copied.flatMap((topic) => topic.groups))].sort();
  out.note(`groups to copy: ${groups.length === 0 ? 'none' : escapeControls(abridged(groups, maxShownGroups))}`);
  for (const problem of groupProblems) out.warn(escapeControls(problem));
}

function printTotals(out: Output, topics: readonly PreviewedTopic[], freeBytes: number | null): void {
  const unknown = topics.filter(({ sizeBytes }) => sizeBytes === null).length;
  const bytes = topics.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), 0);
  const diskBytes = topics.reduce((sum, { sizeBytes, replicationFactor }) => sum + (sizeBytes ?? 0) * replicationFactor, 0);
  const total = (value: number): string =>
    unknown === topics.length ? 'unknown' : `${unknown > 0 ? 'at least ' : ''}${formatBytes(value)}`;
  out.note(`to copy: ${total(bytes)}; disk space needed with replication: ${total(diskBytes)}; free: ${sizeText(freeBytes)}`);
  if (unknown > 0) out.note(`the size of ${unknown} topic(s) is unknown; reading sizes needs DESCRIBE on the source cluster`);
  if (freeBytes !== null && diskBytes > freeBytes) {
    out.warn(`the copies need ${formatBytes(diskBytes)}, but this cluster has only ${formatBytes(freeBytes)} free`);
  }
}

function sizeText(bytes: number | null): string {
  return bytes === null ? 'unknown' : formatBytes(bytes);
}

function notCopied({ obstacle, skippedConfigs }: PreviewedTopic): string | null {
  return obstacle ?? (skippedConfigs.length === 0 ? null : `configs: ${skippedConfigs.join(', ')}`);
}
