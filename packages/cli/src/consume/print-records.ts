/**
 * Prints records until Ctrl-C, a closed pipe, the record limit, the end of the log or an idle timeout.
 *
 * The next poll waits until the printed output has been written. A slow reader therefore applies backpressure to fetching, and
 * a group commits only records that reached the output.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { partitionKey, type ConsumedRecord } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { RecordPrinter, type EndOffsets, type PrinterSetup } from './record-printer.ts';
import type { RecordSource } from './record-source.ts';

export interface Printing {
  /** The message shown on a terminal when no records arrive. */
  readonly whenWaiting: string;
  /** Returns warnings about why no records arrive. It is called once in each idle period. */
  readonly explainIdle?: (() => Promise<readonly string[]>) | undefined;
  readonly source: RecordSource;
  readonly printer: Pick<PrinterSetup, 'write' | 'matches'>;
  readonly limits: {
    readonly maxMessages: number;
    readonly timeoutMs: number;
    /** With --exit, each partition's end offset when the command started. */
    readonly ends: EndOffsets;
    /** With a time range that ends in the future, the ends are looked up once that time has come. */
    readonly laterEnds?: { readonly atMs: number; readonly find: () => Promise<ReadonlyMap<string, number>> } | undefined;
  };
}

/** The poll timeout, which sets how often the end conditions are checked while idle. */
const pollMs = 250;

/** The idle time after which the command prints a notice that it is waiting for records. */
const waitingMs = 1_000;

/** The idle time after which the command explains why no records arrive. It is longer than most transactions stay open. */
const explainedIdleMs = 5_000;
const maxExplainMs = 1_000;

/** The size of a write. It is a little less than a pipe holds, so that a write to a fast reader completes at once. */
const writeBytes = 56 * 1024;
/** A group's writes are smaller, because it reads the records of an interrupted write again. */
const groupWriteBytes = 4 * 1024;

/** Prints records from the source and returns how many were printed. */
export async function printRecords(context: Context, printing: Printing): Promise<number> {
  const { source, limits, whenWaiting, explainIdle } = printing;
  const { out, outputClosed } = context;
  const end = AbortSignal.any([context.signal, outputClosed]);
  let { ends } = limits;
  const printer = new RecordPrinter({
    ...printing.printer,
    out,
    maxMessages: limits.maxMessages,
    // On a terminal, each record is written alone, so that a warning appears next to the record that it is about.
    writeBytes: out.isTerminal ? 1 : source.partitions.length === 0 ? groupWriteBytes : writeBytes,
    mustPrintAll: source.mustPrintAll === true,
    signal: end,
  });
  let printed: readonly ConsumedRecord[] = [];
  let lastRecordMs = performance.now();
  // Show the waiting message only on a terminal, to keep it out of script output.
  let hasReportedWaiting = out.stderr.isTTY !== true;
  let explainedAfterMs = -1;
  const onEnd = (): void => source.interrupt();
  end.addEventListener('abort', onEnd, { once: true });
  try {
    while (!end.aborted && printer.printedCount < limits.maxMessages && !finishPartitions(source, ends)) {
      if (ends === undefined && limits.laterEnds !== undefined && Date.now() >= limits.laterEnds.atMs) {
        ends = await limits.laterEnds.find();
        continue;
      }
      printed = [];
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
      printed = records;
      if (!(await printer.print(records, ends))) break;
      // The idle time starts after the records are printed, so that a slow reader does not cause a timeout.
      if (records.length > 0) lastRecordMs = performance.now();
    }
    return printer.printedCount;
  } finally {
    end.removeEventListener('abort', onEnd);
    await source.close({ handled: printed.slice(0, printer.handledCount), isOutputWhole: out.failure === undefined });
  }
}

/** Stops fetching the partitions that have reached their end offsets. Returns true if all have. */
function finishPartitions(source: RecordSource, ends: EndOffsets): boolean {
  if (ends === undefined) return false;
  const finished = source.partitions.filter(
    (one) => (source.position(one) ?? -1) >= (ends.get(partitionKey(one.topic, one.partition)) ?? Infinity),
  );
  for (const one of finished) source.finish?.(one);
  return finished.length === source.partitions.length;
}
