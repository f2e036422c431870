/** Tests that control characters in names and messages never reach a terminal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bareInvocation } from '../../src/invocation.ts';
import { Output, outputFormats, type OutputFormat } from '../../src/output/output.ts';

const name = 'a\u001b]0;title\u0007\u001b[31m\u009b\r\nb';
const escapedName = String.raw`a\x1b]0;title\x07\x1b[31m\x9b\x0d\x0ab`;
const listing = { rows: [name], columns: [{ header: 'GROUP', value: String }], name: String, kafka: () => [name] };

async function printed(
  format: OutputFormat,
  isTTY: boolean,
  print: (out: Output) => unknown,
  hasColors = false,
): Promise<string> {
  let text = '';
  const sink = { isTTY, write: (part: string | Uint8Array) => (text += String(part)) };
  const streams = { stdout: sink, stderr: sink, colorStdout: hasColors, colorStderr: hasColors };
  await print(new Output({ format, isQuiet: false, isVerbose: false, call: bareInvocation({}), ...streams }));
  return text;
}

test('no format prints a control character on a terminal', async () => {
  for (const format of outputFormats) {
    const text = await printed(format, true, async (out) => {
      await out.listing(listing);
      await out.sheet({ data: name, name, lines: () => [name] });
    });
    assert.doesNotMatch(text.replaceAll('\n', ''), /\p{Cc}/u, format);
  }
  assert.equal(await printed('name', true, (out) => out.listing(listing)), `${escapedName}\n`);
  assert.deepEqual(JSON.parse(await printed('json', true, (out) => out.listing(listing))), [name]);
});

test('machine-readable formats keep their bytes in a pipe', async () => {
  for (const format of ['name', 'kafka'] as const)
    assert.equal(await printed(format, false, (out) => out.listing(listing)), `${name}\n`);
  assert.equal(await printed('ndjson', false, (out) => out.listing(listing)), `${JSON.stringify(name)}\n`);
});

test('messages keep their own colours, but not those in a name', async () => {
  assert.equal(await printed('json', false, (out) => out.note(name)), `${escapedName}\n`);
  assert.equal(await printed('table', true, (out) => out.warn(name), true), `\u001b[33mwarning:\u001b[39m ${escapedName}\n`);
  const error = await printed('table', true, (out) => out.errorLines(['error: a\u0007\nhint: forged']));
  assert.equal(error, 'error: a\\x07\n  hint: forged\n');
});
