/** Tests the message that `consume` prints on a terminal while it waits for new records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Context } from '../src/command.ts';
import { waitingText } from '../src/commands/consume.ts';
import { printRecords } from '../src/consume/print-records.ts';
import { Output } from '../src/output/output.ts';

/** Returns the first message printed, or an empty string if there is none within two polls after it is due. */
async function outputOn({ isTTY }: { readonly isTTY: boolean }): Promise<string> {
  const stop = new AbortController();
  let output = '';
  const write = (text: string | Uint8Array): void => {
    output += String(text);
    stop.abort();
  };
  const out = new Output({
    format: 'table',
    isQuiet: false,
    isVerbose: false,
    colorStdout: false,
    colorStderr: false,
    stdout: { write },
    stderr: { write, isTTY },
    call: { program: 'jackdaw', connection: '', dataDirOption: '', directory: null },
  });
  const context = { out, signal: stop.signal, outputClosed: new AbortController().signal } as unknown as Context;
  const source = {
    warnings: [],
    partitions: [],
    position: () => undefined,
    interrupt: () => undefined,
    close: () => Promise.resolve(),
    poll: (timeoutMs: number) => new Promise<[]>((resolve) => void setTimeout(() => resolve([]), timeoutMs)),
  };
  const limits = { maxMessages: Infinity, timeoutMs: 1_500, ends: new Map([['t-0', 1]]) };
  const printer = { write: () => [], matches: () => true };
  const whenWaiting = waitingText({ group: undefined, isFromEnd: true });
  await printRecords(context, {
    source: { ...source, partitions: [{ topic: 't', partition: 0 }] },
    printer,
    limits,
    whenWaiting,
  });
  return output;
}

test('the waiting message is printed only on a terminal', async () => {
  const [onTerminal, inScript] = await Promise.all([outputOn({ isTTY: true }), outputOn({ isTTY: false })]);
  assert.equal(onTerminal, 'waiting for new records; use --from-beginning to include existing ones\n');
  assert.equal(inScript, '');
});
