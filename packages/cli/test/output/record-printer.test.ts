/** Tests that records are printed in few writes, and count as handled only once their output has been written. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumedRecord } from '@jackdaw/client';
import { RecordPrinter, type PrinterSetup } from '../../src/consume/record-printer.ts';
import { Output, type TextSink } from '../../src/output/output.ts';

const records = Array.from({ length: 10 }, (_, offset): ConsumedRecord => {
  const position = { topic: 't', partition: offset < 5 ? 0 : 1, offset };
  return { ...position, timestamp: 0, timestampType: 'CreateTime', leaderEpoch: 0, key: null, value: null, headers: [] };
});

function printerTo(stdout: TextSink, setup: Partial<PrinterSetup> = {}): RecordPrinter {
  const out = new Output({
    format: 'table',
    isQuiet: false,
    isVerbose: false,
    colorStdout: false,
    colorStderr: false,
    stdout,
    stderr: stdout,
    call: { program: 'jackdaw', connection: '', dataDirOption: '', directory: null },
  });
  return new RecordPrinter({
    out,
    write: ({ offset }) => [String(offset)],
    matches: () => true,
    maxMessages: Infinity,
    writeBytes: 4,
    mustPrintAll: false,
    signal: new AbortController().signal,
    ...setup,
  });
}

test('records are written together, and the last ones of a poll do not wait for more', async () => {
  const writes: string[] = [];
  const printer = printerTo({ write: (bytes) => writes.push(String(bytes)) });
  assert.equal(await printer.print(records, undefined), true);
  assert.deepEqual(writes, ['0123', '4567', '89']);
});

test('filtered records and those past the end are handled, but those after the record limit are not', async () => {
  const writes: string[] = [];
  const setup = { matches: ({ offset }: ConsumedRecord) => offset !== 1, maxMessages: 5 };
  const printer = printerTo({ write: (bytes) => writes.push(String(bytes)) }, setup);
  await printer.print(records, new Map([['t/0', 3]]));
  assert.deepEqual([writes.join(''), printer.printedCount, printer.handledCount], ['02567', 5, 8]);
});

test('the records before one that cannot be formatted are printed', async () => {
  const writes: string[] = [];
  const write = ({ offset }: ConsumedRecord): string[] => (offset === 6 ? assert.fail('undecodable') : [String(offset)]);
  const printer = printerTo({ write: (bytes) => writes.push(String(bytes)) }, { write });
  await assert.rejects(printer.print(records, undefined), /undecodable/);
  assert.deepEqual([writes.join(''), printer.handledCount], ['012345', 6]);
});

test('nothing more is formatted while a write is blocked, and its records are not handled after an interruption', async () => {
  const stop = new AbortController();
  const writes: string[] = [];
  const stdout = {
    writableLength: 0,
    write(bytes: string | Uint8Array): void {
      if (bytes.length === 0) stop.abort();
      else if (writes.push(String(bytes)) === 2) this.writableLength = bytes.length;
    },
  };
  const printer = printerTo(stdout, { signal: stop.signal });
  assert.equal(await printer.print(records, undefined), false);
  assert.deepEqual([writes, printer.printedCount, printer.handledCount], [['0123', '4567'], 4, 4]);
});
