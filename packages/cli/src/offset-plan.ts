/** Reads the file of `reset-offsets --from-file`, which may be a pipe and is therefore read only once. */
import { partitionKey, type PartitionOffset } from '@jackdaw/client';
import { UsageError } from './failure.ts';
import { readTextFile } from './input/encoding.ts';
import { undoHeading } from './reset-notes.ts';

interface Line {
  readonly number: number;
  readonly text: string;
}

/** Reads a CSV file of topic,partition,offset, as written by `--export`, kafka-consumer-groups or a spreadsheet. */
export function readPlanFile(file: string): Map<string, PartitionOffset> {
  return parsePlan(readLines(file));
}

/** Also accepts group,topic,partition,offset, as kafka-consumer-groups exports it, and returns that by group. */
export function readGroupPlansFile(file: string): Map<string, PartitionOffset[]> | PartitionOffset[] {
  const lines = readLines(file);
  const plans = new Map<string, PartitionOffset[]>();
  for (const [i, { number, text }] of lines.entries()) {
    // A group id may contain the separators that the file does not use.
    const [, quoted, plain = '', rest = ''] =
      groupColumns.map((column) => column.exec(text)).find((match) => match && parseRow(match[3] ?? '')) ?? [];
    const row = parseRow(rest);
    if (row === null && i === 0 && /^\W*group/i.test(text) && isHeader(text.replace(/^[^,;\t]*./, ''))) continue;
    if (row === null && i === 0) return [...parsePlan(lines).values()];
    if (row === null)
      throw new UsageError(`--from-file: line ${number} is not group,topic,partition,offset: ${text.slice(0, 80)}`);
    const groupId = quoted?.replaceAll('""', '"') ?? plain;
    const plan = plans.get(groupId) ?? [];
    plan.push(row);
    plans.set(groupId, plan);
  }
  return plans;
}

const groupColumns = [
  /^(?:"((?:[^"]|"")*)"|([^",]*)),(.*)$/,
  /^(?:"((?:[^"]|"")*)"|([^";]*));(.*)$/,
  /^(?:"((?:[^"]|"")*)"|([^"\t]*))\t(.*)$/,
];

/** The messages that a reset or a skip prints around the old offsets. */
const resetMessage =
  /^((warning|error|hint): |(reset \d+|\d+ other) partition\(s\) |(start the consumers|waiting for the members) of )/;
const liveResetMessage =
  /^(this evicts |no member owns |a live reset protects |in all, the members |\S+-\d+: .* continues at offset )/;

/**
 * Returns the lines that are not blank. If the file is the standard error of a reset, its messages are dropped too. A second undo
 * heading stays and is rejected, because the offsets below it may belong to another group.
 */
function readLines(file: string): Line[] {
  const lines = readTextFile(file).split(/\r\n|\r|\n/);
  const heading = lines.findIndex((text) => text.startsWith(undoHeading));
  const isMessage = (text: string, i: number): boolean =>
    heading >= 0 && (i === heading || resetMessage.test(text) || liveResetMessage.test(text));
  return lines.flatMap((text, i) => (isBlank(text) || isMessage(text, i) ? [] : [{ number: i + 1, text }]));
}

function parsePlan(lines: readonly Line[]): Map<string, PartitionOffset> {
  const plan = new Map<string, PartitionOffset>();
  for (const [i, { number, text }] of lines.entries()) {
    if (i === 0 && isHeader(text)) continue;
    const row = parseRow(text);
    if (row === null) throw new UsageError(`--from-file: line ${number} is not topic,partition,offset: ${text.slice(0, 80)}`);
    plan.set(partitionKey(row.topic, row.partition), row);
  }
  return plan;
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
