/**
 * Sends dead letters back to their topics, for both the CLI and the console. It is an ordinary client, so the user's ACLs apply.
 *
 * A dead letter is entered in the redrive log only after its record has been acknowledged. An interrupted redrive therefore
 * skips nothing, and the next one repeats at most the records of one checkpoint.
 *
 * A queue's job carries an id that names its dead letter, so the brokers store it once even if concurrent redrives send it.
 */
import { duplicateIdMessage } from '@jackdaw/protocol';
import { KafkaError } from '../errors.ts';
import type { ProducerRecord } from '../records.ts';
import type { DeadLetterPage, DeadLetterRange, DeadLetterTopic } from './dead-letter-topic.ts';
import { parseDeadLetter, type DeadLetter } from './dead-letter.ts';
import { countOffsets, mergeRanges, subtractRanges, type OffsetRange } from './offset-ranges.ts';
import { RecordRestorer, type RedriveProblem } from './record-restorer.ts';

/** The producer needs `isolatesRejections`, or it would report a duplicate's whole batch as duplicates, and lose the others. */
export type SendRecord = (record: ProducerRecord) => Promise<unknown>;

export interface RedriveOptions {
  /** Null selects all dead letters. Those that were already redriven are always left out. */
  readonly selection: readonly DeadLetterRange[] | null;
  /** Selects only the dead letters of this share group. */
  readonly groupId?: string | undefined;
  /** A dead letter's headers choose its destination. If this is set, one that names another topic fails. */
  readonly allowedTopics?: readonly string[] | undefined;
  /** Null for a dry run, which writes nothing. */
  readonly send: SendRecord | null;
  /** Stops the redrive at the next checkpoint. */
  readonly signal?: AbortSignal;
}

/** The records that go to one topic. */
export interface RedriveTarget {
  readonly topic: string;
  count: number;
  /** The share groups that gave up on these records. */
  readonly groupIds: string[];
  /** True if some of the records came from a retry topic, whose dead letters do not name the group that failed them. */
  hasRetries: boolean;
}

export interface RedriveReport {
  /** The number of records that were sent, or would be in a dry run. */
  sent: number;
  /** How many of the sent records lack their headers, because the dead letter had no copy of them and the original is gone. */
  withoutHeaders: number;
  gone: number;
  failed: number;
  readonly targets: RedriveTarget[];
  /** The first `maxProblems` dead letters that are gone or have failed. They stay in the dead-letter topic. */
  readonly problems: (RedriveProblem & { readonly partition: number; readonly offset: number })[];
}

const maxProblems = 100;
/** The most target topics in a report. Dead letters name their targets in headers, so the number would otherwise be unbounded. */
const maxTargets = 1_000;
const maxGroupsPerTarget = 10;
const maxCheckpointBytes = 1024 * 1024;

export async function redrive(topic: DeadLetterTopic, options: RedriveOptions): Promise<RedriveReport> {
  const { selection, send, signal } = options;
  const ranges = topic.remaining(selection);
  const run = new Redrive(topic, options);
  if (send !== null && ranges[0] !== undefined) await prepareLog(topic, ranges[0].partition, send);
  for await (const page of topic.pages(ranges)) {
    if (signal?.aborted === true) break;
    await run.handle(page);
  }
  return run.report;
}

/** Marks dead letters as handled without sending them, and returns their number. */
export async function discardDeadLetters(
  topic: DeadLetterTopic,
  selection: readonly DeadLetterRange[] | null,
  send: SendRecord,
): Promise<number> {
  const ranges = topic.remaining(selection);
  if (ranges.length > 0) await topic.log.createTopic(topic.reader.cluster);
  for (const partition of new Set(ranges.map((range) => range.partition))) {
    const discarded = ranges.filter((range) => range.partition === partition);
    topic.log.expectRoom(partition, discarded);
    topic.log.add(partition, discarded);
    await writeLog(topic, partition, send);
  }
  return countOffsets(ranges);
}

/**
 * Returns the groups that would process redriven records that they had not failed on, and so see them twice. `readers` are all
 * groups that read the target topic.
 */
export function otherGroupsOf({ groupIds, hasRetries }: RedriveTarget, readers: readonly string[]): string[] {
  // These dead letters come from a schedule topic. No group has seen their records yet, so none would see them twice.
  if (groupIds.length === 0 && !hasRetries) return [];
  const all = [...new Set([...groupIds, ...readers])].sort();
  if (groupIds.length === 1 && !hasRetries) return all.filter((groupId) => groupId !== groupIds[0]);
  return all.length > 1 ? all : [];
}

interface Outgoing {
  readonly letter: DeadLetter;
  readonly record: ProducerRecord;
  readonly lacksHeaders: boolean;
}

class Redrive {
  readonly report: RedriveReport = { sent: 0, withoutHeaders: 0, gone: 0, failed: 0, targets: [], problems: [] };
  readonly #topic: DeadLetterTopic;
  readonly #options: RedriveOptions;
  readonly #restorer: RecordRestorer;

  constructor(topic: DeadLetterTopic, options: RedriveOptions) {
    this.#topic = topic;
    this.#options = options;
    this.#restorer = new RecordRestorer(topic.reader);
  }

  async handle(page: DeadLetterPage): Promise<void> {
    const { partition, records, unreadable } = page;
    if (unreadable !== null) {
      this.#addProblem(partition, page.from, { kind: 'failed', reason: `it cannot be read: ${unreadable}` });
      this.report.failed += page.to - page.from - 1;
      return;
    }
    const { groupId, signal } = this.#options;
    let outgoing: Outgoing[] = [];
    let sizeBytes = 0;
    for (const stored of records) {
      const letter = parseDeadLetter(stored);
      if (groupId !== undefined && letter?.groupId !== groupId) continue;
      const restored = letter === null ? notADeadLetter : await this.#restore(partition, letter);
      if ('reason' in restored) {
        this.#addProblem(partition, stored.offset, restored);
        continue;
      }
      outgoing.push(restored);
      sizeBytes += sizeOf(restored.record);
      if (sizeBytes < maxCheckpointBytes) continue;
      await this.#checkpoint(partition, outgoing, []);
      if (signal?.aborted === true) return;
      [outgoing, sizeBytes] = [[], 0];
    }
    await this.#checkpoint(partition, outgoing, subtractRanges([page], mergeRanges(records.map(rangeOf))));
  }

  async #restore(partition: number, letter: DeadLetter): Promise<Outgoing | RedriveProblem> {
    const restored = await this.#restorer.restore(letter, this.#topic.log.idOf(partition, letter.offset));
    if (restored.kind !== 'restored') return restored;
    const { topic } = restored.record;
    const { allowedTopics } = this.#options;
    if (topic === this.#topic.name) return { kind: 'failed', reason: 'it would go back to the dead-letter topic itself' };
    if (allowedTopics?.includes(topic) === false)
      return { kind: 'failed', reason: `it would go to ${topic}, which is not a destination of this redrive` };
    return { letter, record: restored.record, lacksHeaders: restored.lacksHeaders };
  }

  /** Sends the records, and then logs those that were acknowledged, along with the offsets that hold no record. */
  async #checkpoint(partition: number, restored: readonly Outgoing[], empty: readonly OffsetRange[]): Promise<void> {
    const { send } = this.#options;
    const { log } = this.#topic;
    // Leave out what a concurrent redrive or discard has handled since this one began.
    if (send !== null && restored.length > 0) await log.refresh();
    const outgoing = restored.filter(({ letter }) => !log.isHandled(partition, letter.offset));
    log.expectRoom(partition, [...empty, ...outgoing.map(({ letter }) => rangeOf(letter))]);
    const results = await Promise.allSettled(outgoing.map(({ record }) => send?.(record) ?? Promise.resolve()));
    const handled = [...empty];
    const errors: unknown[] = [];
    for (const [i, one] of outgoing.entries()) {
      const result = results[i];
      if (result?.status !== 'rejected') {
        handled.push(rangeOf(one.letter));
        this.#addSent(one);
      } else if (result.reason instanceof KafkaError && result.reason.message === duplicateIdMessage) {
        handled.push(rangeOf(one.letter));
      } else if (result.reason instanceof KafkaError && !result.reason.isRetriable) {
        const reason = `${one.record.topic} rejected it with ${result.reason.codeName}: ${result.reason.message}`;
        this.#addProblem(partition, one.letter.offset, { kind: 'failed', reason });
      } else errors.push(result.reason);
    }
    if (send !== null && handled.length > 0) {
      log.add(partition, handled);
      await writeLog(this.#topic, partition, send);
    }
    if (errors.length > 0) throw errors[0];
  }

  #addSent({ letter, record, lacksHeaders }: Outgoing): void {
    const { report } = this;
    report.sent++;
    if (lacksHeaders) report.withoutHeaders++;
    let target = report.targets.find(({ topic }) => topic === record.topic);
    if (target === undefined) {
      target = { topic: record.topic, count: 0, groupIds: [], hasRetries: false };
      if (report.targets.length < maxTargets) report.targets.push(target);
    }
    target.count++;
    target.hasRetries ||= letter.kind === 'retry';
    const { groupId } = letter;
    if (groupId !== null && !target.groupIds.includes(groupId) && target.groupIds.length < maxGroupsPerTarget)
      target.groupIds.push(groupId);
  }

  #addProblem(partition: number, offset: number, { kind, reason }: RedriveProblem): void {
    this.report[kind]++;
    if (this.report.problems.length < maxProblems) this.report.problems.push({ partition, offset, kind, reason });
  }
}

const notADeadLetter: RedriveProblem = {
  kind: 'failed',
  reason: 'it has no valid __dlq.errors.topic, .partition and .offset headers',
};

/**
 * Checks that the redrive log is writable, by creating it and writing to it before any record is sent. Records that are sent but
 * cannot be logged would be sent again by every later redrive.
 */
async function prepareLog(topic: DeadLetterTopic, partition: number, send: SendRecord): Promise<void> {
  await topic.log.createTopic(topic.reader.cluster);
  await writeLog(topic, partition, send);
}

/** Compaction keeps only the last entry, so its writer must add the ranges of any concurrent entries before it. */
async function writeLog({ log }: DeadLetterTopic, partition: number, send: SendRecord): Promise<void> {
  for (;;) {
    const entry = log.entryOf(partition);
    await writeEntry(entry, send);
    await log.refresh();
    if (log.lastValueOf(partition) !== entry.value || log.entryOf(partition).value === entry.value) return;
  }
}

export async function writeEntry(entry: ProducerRecord, send: SendRecord): Promise<void> {
  await send(entry).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error;
    throw new KafkaError(error.code, `cannot write to ${entry.topic}, which records what was redriven: ${error.message}`);
  });
}

/** Estimates the memory that a record takes. */
function sizeOf({ key, value, headers = [] }: ProducerRecord): number {
  const headerOverheadBytes = 100;
  const headerBytes = headers.reduce((sum, one) => sum + headerOverheadBytes + one.key.length + (one.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + headerBytes;
}

function rangeOf({ offset }: { readonly offset: number }): OffsetRange {
  return { from: offset, to: offset + 1 };
}
