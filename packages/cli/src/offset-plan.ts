/** Reads the file of `reset-offsets --from-file`, which may be a pipe and is therefore read only once. */
import { partitionKey, type PartitionOffset } from '@jackdaw/client';
import { encodingProblem, readTextFile } from '@jackdaw/client/security';
import { UsageError } from './failure.ts';
import { undoHeading } from './reset-notes.ts';

interface Line {
  readonly number: number;
  readonly text: string;
}

/** The offsets of a file by group, or without a group if the file has no such column. */
export type Plans = Map<string, PartitionOffset[]> | PartitionOffset[];

const maxNamedGroups = 5;

/** Returns the offsets for one group, and the number of lines that belong to other groups. */
export function readPlanFile(file: string, groupId: string): { offsets: PartitionOffset[]; otherLines: number } {
  const plans = readGroupPlansFile(file);
  if (Array.isArray(plans)) return { offsets: plans, otherLines: 0 };
  const rows = plans.get(groupId);
  if (rows === undefined && plans.size > 0) {
    const named = [...plans.keys()].slice(0, maxNamedGroups).map((id) => JSON.stringify(id));
    const others = `${named.join(', ')}${plans.size > maxNamedGroups ? ' and others' : ''}`;
    throw new UsageError(
      `--from-file: the file has no offsets for group ${JSON.stringify(groupId)}, only for ${others}`,
      "to apply another group's offsets, keep only its lines, and remove the first column",
    );
  }
  return { offsets: distinct(rows ?? []), otherLines: [...plans.values()].flat().length - (rows?.length ?? 0) };
}

/**
 * Reads a CSV file of topic,partition,offset, as written by `--export`, kafka-consumer-groups or a spreadsheet, or of
 * group,topic,partition,offset, as kafka-consumer-groups exports several groups.
 */
export function readGroupPlansFile(file: string): Plans {
  const lines = readLines(file);
  const plans = new Map<string, PartitionOffset[]>();
  for (const [i, line] of lines.entries()) {
    const { text } = line;
    // `orders;0;10,0` has a decimal comma, and is not a row of the group `orders`.
    const parsed = parseRow(text) === null ? parseGroupRow(text) : null;
    if (parsed === null && i === 0 && /^\W*group/i.test(text) && isHeader(text.replace(/^[^,;\t]*./, ''))) continue;
    if (parsed === null && i === 0) return parsePlan(lines);
    if (parsed === null) throw invalidLine(line, 'group,topic,partition,offset');
    const plan = plans.get(parsed.groupId) ?? [];
    plan.push(parsed.row);
    plans.set(parsed.groupId, plan);
  }
  return plans;
}

/** A group id may contain the separators that the file does not use. */
function parseGroupRow(line: string): { groupId: string; row: PartitionOffset } | null {
  for (const column of groupColumns) {
    const [, quoted, plain = '', rest = ''] = column.exec(line) ?? [];
    const row = parseRow(rest);
    if (row !== null) return { groupId: quoted?.replaceAll('""', '"') ?? plain, row };
  }
  return null;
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
 * Returns the lines that are neither blank nor comments. If the file is the standard error of a reset, its messages are dropped
 * too. A second undo heading stays and is rejected, because the offsets below it may belong to another group.
 */
function readLines(file: string): Line[] {
  const lines = readTextFile(file).split(/\r\n|\r|\n/);
  const heading = lines.findIndex((text) => text.startsWith(undoHeading));
  const isMessage = (text: string, i: number): boolean =>
    heading >= 0 && (i === heading || resetMessage.test(text) || liveResetMessage.test(text));
  return lines.flatMap((text, i) => {
    if (isBlank(text) || isComment(text) || isMessage(text, i)) return [];
    const problem = encodingProblem(text, i + 1);
    if (problem !== null) throw new UsageError(`--from-file: ${problem}`);
    return [{ number: i + 1, text }];
  });
}

function parsePlan(lines: readonly Line[]): PartitionOffset[] {
  const rows = lines.flatMap((line, i) => {
    if (i === 0 && isHeader(line.text)) return [];
    const row = parseRow(line.text);
    if (row === null) throw invalidLine(line, 'topic,partition,offset');
    return [row];
  });
  return distinct(rows);
}

/** The last line for a partition wins. */
function distinct(rows: readonly PartitionOffset[]): PartitionOffset[] {
  return [...new Map(rows.map((row) => [partitionKey(row.topic, row.partition), row])).values()];
}

function invalidLine({ number, text }: Line, columns: string): UsageError {
  return new UsageError(
    `--from-file: line ${number} is not ${columns}: ${text.slice(0, 80)}`,
    'use only these columns, in this order, with a valid topic name and whole numbers without thousands separators or ' +
      'exponents; start any other line with #',
  );
}

/**
 * A row with a decimal point, and one with a decimal comma. A number may have a fraction of zero, as spreadsheets and data frames
 * save it. Three zeros are not accepted, because `10.000` is ten thousand in many countries.
 */
const rowPatterns = [
  /^\s*"?([\w.-]+)"?(?:\s*[,;]|[^\S\t]*\t)\s*"?(\d+)(?:\.00?)?"?(?:\s*[,;]|[^\S\t]*\t)\s*"?(\d+)(?:\.00?)?"?[\s,;]*$/,
  /^\s*"?([\w.-]+)"?(?:\s*;|[^\S\t]*\t)\s*"?(\d+)(?:,00?)?"?(?:\s*;|[^\S\t]*\t)\s*"?(\d+)(?:,00?)?"?[\s,;]*$/,
];

function parseRow(line: string): PartitionOffset | null {
  const [, topic, partition, offset] = rowPatterns.map((pattern) => pattern.exec(line)).find((match) => match !== null) ?? [];
  return topic === undefined ? null : { topic, partition: Number(partition), offset: Number(offset) };
}

/** Excel's `sep=;` counts as a comment. A line that starts with a group id such as `#billing` does not. */
function isComment(line: string): boolean {
  return /^"?sep=."?[\s,;]*$/i.test(line) || (/^\s*"?#/.test(line) && (/^\s*#\s/.test(line) || parseGroupRow(line) === null));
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
