/**
 * Prints records until Ctrl-C, a closed pipe, the record limit, the end of the log or an idle timeout.
 *
 * The next poll waits until the printed output has been written. A slow reader therefore applies backpressure to fetching, and
 * a group commits only records that reached the output.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { partitionKey, type ConsumedRecord } from '@jackdaw/client';
import type { Context } from '../command.ts';
import type { RecordWriter } from '../output/record-format.ts';
import type { RecordSource } from './record-source.ts';

export interface Printing {
  /** The message shown on a terminal when no records arrive. */
  readonly whenWaiting: string;
  /** Returns warnings about why no records arrive. It is called once in each idle period. */
  readonly explainIdle?: (() => Promise<readonly string[]>) | undefined;
  readonly source: RecordSource;
  readonly printer: {
    readonly write: RecordWriter;
    /** Called once for each record within the limits. */
    readonly matches: (record: ConsumedRecord) => boolean;
  };
  readonly limits: {
    readonly maxMessages: number;
    readonly timeoutMs: number;
    /** With --exit, each partition's end offset when the command started. */
    readonly ends: ReadonlyMap<string, number> | undefined;
    /** With a time range that ends in the future, the ends are looked up once that time has come. */
    readonly laterEnds?: { readonly atMs: number; readonly find: () => Promise<ReadonlyMap<string, number>> } | undefined;
  };
}

/** The poll timeout, which sets how often the end conditions are checked while idle. */
const pollMs = 250;

/** The idle time after which the user is told that the command is waiting for records. */
const waitingMs = 1_000;

/** The idle time after which the user is told the reason. It is longer than most transactions stay open. */
const explainedIdleMs = 5_000;
const maxExplainMs = 1_000;

/** Prints records from the source and returns how many were printed. */
export async function printRecords(context: Context, printing: Printing): Promise<number> {
  const { source, printer, limits, whenWaiting, explainIdle } = printing;
  const { out, outputClosed } = context;
  const end = AbortSignal.any([context.signal, outputClosed]);
  let { ends } = limits;
  let count = 0;
  let handled: ConsumedRecord[] = [];
  let lastRecordMs = performance.now();
  // Show the waiting message only on a terminal, to keep it out of script output.
  let hasReportedWaiting = out.stderr.isTTY !== true;
  let explainedAfterMs = -1;
  const onEnd = (): void => source.interrupt();
  end.addEventListener('abort', onEnd, { once: true });
  try {
    while (!end.aborted && count < limits.maxMessages && !finishPartitions(source, ends)) {
      if (ends === undefined && limits.laterEnds !== undefined && Date.now() >= limits.laterEnds.atMs) {
        ends = await limits.laterEnds.find();
        continue;
      }
      handled = [];
      const records = await source.poll(Math.min(pollMs, limits.timeoutMs));
      if (!hasReportedWaiting && performance.now() - lastRecordMs >= waitingMs && records.length === 0) {
        hasReportedWaiting = true;
        out.note(whenWaiting);
      }
      const idleMs = records.length === 0 ? performance.now() - lastRecordMs : 0;
      if (idleMs >= Math.min(explainedIdleMs, limits.timeoutMs) && explainedAfterMs !== lastRecordMs && !end.aborted) {
        explainedAfterMs = lastRecordMs;
        // The explanation must not delay or end the consumer, for example while a partition has no leader.
        const warnings = explainIdle?.().catch(() => []) ?? [];
        const timeout = sleep(maxExplainMs, [], { ref: false });
        for (const warning of await Promise.race([warnings, timeout])) out.warn(warning);
      }
      if (idleMs >= limits.timeoutMs) break;
      for (const record of records) {
        if (count >= limits.maxMessages || end.aborted) return count;
        if (!isPastEnd(record, ends) && printer.matches(record)) {
          out.raw(printer.write(record));
          if (out.isPending) await out.flush(end);
          // Stop if the output is still unwritten or has failed, without waiting for the `end` signal. stdout reports an error
          // only on the next tick, and another poll before then would acknowledge the unprinted records.
          if (out.isPending || out.failure !== undefined) return count;
          count++;
        } else if (source.mustPrintAll === true) throw new Error('a record of a share group cannot be skipped');
        handled.push(record);
      }
      // The idle time starts after the records are printed, so that a slow reader does not cause a timeout.
      if (records.length > 0) lastRecordMs = performance.now();
    }
    return count;
  } finally {
    end.removeEventListener('abort', onEnd);
    await source.close({ handled, isOutputWhole: out.failure === undefined });
  }
}

function isPastEnd({ topic, partition, offset }: ConsumedRecord, ends: Printing['limits']['ends']): boolean {
  return offset >= (ends?.get(partitionKey(topic, partition)) ?? Infinity);
}

/** Stops fetching the partitions that have reached their end offsets. Returns true if all have. */
function finishPartitions(source: RecordSource, ends: Printing['limits']['ends']): boolean {
  if (ends === undefined) return false;
  const finished = source.partitions.filter(
    (one) => (source.position(one) ?? -1) >= (ends.get(partitionKey(one.topic, one.partition)) ?? Infinity),
  );
  for (const one of finished) source.finish?.(one);
  return finished.length === source.partitions.length;
}
