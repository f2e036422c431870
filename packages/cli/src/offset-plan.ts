/** Reads the file of `jackdaw group reset-offsets --from-file`. */
import { partitionKey, type PartitionOffset } from '@jackdaw/client';
import { UsageError } from './failure.ts';
import { readTextFile } from './input/encoding.ts';

/** Reads a CSV file of topic,partition,offset, as written by `--export`, kafka-consumer-groups or a spreadsheet. */
export function readPlanFile(file: string): Map<string, PartitionOffset> {
  const plan = new Map<string, PartitionOffset>();
  const lines = readTextFile(file).split(/\r\n|\r|\n/);
  const firstLine = lines.findIndex((line) => !isBlank(line));
  lines.forEach((line, i) => {
    if (isBlank(line) || (i === firstLine && isHeader(line))) return;
    const row = parseRow(line);
    if (row === null) throw new UsageError(`--from-file: line ${i + 1} is not topic,partition,offset: ${line.slice(0, 80)}`);
    plan.set(partitionKey(row.topic, row.partition), row);
  });
  return plan;
}

/**
 * Reads a CSV file of group,topic,partition,offset, which kafka-consumer-groups exports for several groups. Returns null if the
 * first line has another form.
 */
export function readGroupPlansFile(file: string): Map<string, PartitionOffset[]> | null {
  const plans = new Map<string, PartitionOffset[]>();
  for (const [i, line] of readTextFile(file)
    .split(/\r\n|\r|\n/)
    .entries()) {
    if (isBlank(line)) continue;
    const [, quoted, plain = '', rest = ''] = /^(?:"((?:[^"]|"")*)"|([^",]*)),(.*)$/.exec(line) ?? [];
    const row = parseRow(rest);
    if (row === null && plans.size === 0) return null;
    if (row === null)
      throw new UsageError(`--from-file: line ${i + 1} is not group,topic,partition,offset: ${line.slice(0, 80)}`);
    const groupId = quoted?.replaceAll('""', '"') ?? plain;
    const plan = plans.get(groupId) ?? [];
    plan.push(row);
    plans.set(groupId, plan);
  }
  return plans;
}

function parseRow(line: string): PartitionOffset | null {
  const match = /^\s*"?([A-Za-z0-9._-]+)"?(?:\s*[,;]|[^\S\t]*\t)\s*"?(\d+)"?(?:\s*[,;]|[^\S\t]*\t)\s*"?(\d+)"?[\s,;]*$/.exec(
    line,
  );
  return match && { topic: match[1] as string, partition: Number(match[2]), offset: Number(match[3]) };
}

function isBlank(line: string): boolean {
  return /^[\s,;]*$/.test(line);
}

/**
 * Whether a line is a CSV header with the columns topic, partition and offset, in that order. Another order is not accepted,
 * because the partitions would be read as offsets.
 */
function isHeader(line: string): boolean {
  const names = line.split(/[,;\t]/).map((name) => name.toLowerCase().replaceAll(/[^a-z]/g, ''));
  return /^topic(name)? partition(id)? (new|target|committed|current)?offset$/.test(names.join(' ').trim());
}
