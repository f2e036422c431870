/**
 * Runs the kafkajs retry example from docs/build/retries.md. Each payment must be paid once or end up in the dead-letter topic.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { startCluster } from '@jackdaw/testing';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const manual = readFileSync(`${root}docs/build/retries.md`, 'utf8');
const programOfManual = /```js\n([\s\S]*?)```/.exec(manual)?.[1] ?? '';

/** A fake bank that accepts each payment on the third attempt, except for one that always fails. */
const bank = `
const tries = new Map();
async function bankAnswers(payment) {
  tries.set(payment, (tries.get(payment) ?? 0) + 1);
  if (payment === 'never' || tries.get(payment) < 3) throw new Error('no response');
}
`;

test('the documented example retries failed payments after each delay', async (context) => {
  const retries = {
    'jackdaw.retry.to': 'payments',
    'jackdaw.retry.delays': '100,200,300',
    'jackdaw.retry.dead.letter.topic': 'dlq.payments',
  };
  const cluster = await startCluster({
    topics: {
      payments: {},
      'dlq.payments': { configs: { 'errors.deadletterqueue.group.enable': 'true' } },
      'payments.retry': { configs: retries },
    },
  });
  const program = programOfManual
    .replace('localhost:9092', cluster.bootstrapServers)
    .replace("console.log('paid'", "await bankAnswers(payment);\n  console.log('paid'");
  assert.match(program, /await bankAnswers/);
  const child = spawn(process.execPath, ['-e', bank + program], { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] });
  context.after(async () => {
    child.kill();
    await cluster.stop();
  });
  let output = '';
  child.stdout.on('data', (data: Buffer) => (output += data.toString()));
  const payments = Array.from({ length: 5 }, (_, index) => `payment-${index}`);
  await cluster.produce('payments', [...payments, 'never']);
  const letters = await cluster.values('dlq.payments', { count: 1, timeoutMs: 60_000 });
  await cluster.waitFor('the payments', () => Promise.resolve(payments.every((payment) => output.includes(payment))));
  assert.deepEqual(letters, ['never']);
  const paid = output.split('\n').filter((line) => line.startsWith('paid'));
  assert.deepEqual(
    paid.toSorted((a, b) => (a < b ? -1 : 1)),
    payments.map((payment) => `paid ${payment}`),
  );
  // Five payments needed three attempts each, and the failing one used all four.
  assert.equal((await cluster.values('payments')).length, 5 * 3 + 4);
});
