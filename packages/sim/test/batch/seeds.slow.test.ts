/**
 * Runs a few complete simulations to test that they are deterministic and pass all checks. `npm run sim` runs thousands.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runInTurn } from '../../src/batch/in-turn.ts';
import { drawPlan } from '../../src/cluster/draw-plan.ts';

test('a seed produces an identical run the second time, even with another run in between', async () => {
  const lines: string[] = [];
  const first = await runInTurn(drawPlan(42), { story: (line) => lines.push(line) });
  await runInTurn(drawPlan(7));
  const second = await runInTurn(drawPlan(42));
  assert.equal(second.hash, first.hash);
  assert.equal(second.events, first.events);
  assert.deepEqual([...second.sometimes], [...first.sometimes]);
  assert.ok(lines.length > 100, 'a story is told');
});

test('different seeds produce different runs', async () => {
  const [one, other] = [await runInTurn(drawPlan(1)), await runInTurn(drawPlan(2))];
  assert.notEqual(one.hash, other.hash);
});

test('the first six seeds pass all checks', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const { failure } = await runInTurn(drawPlan(seed));
    assert.equal(failure, null, `seed ${seed}: ${failure?.check ?? ''}: ${failure?.detail ?? ''}`);
  }
});

test('an interrupted batch does not pass', async () => {
  const program = fileURLToPath(new URL('../../src/main.js', import.meta.url));
  const batch = spawn(process.execPath, [program, '--seeds', '100000', '--jobs', '1']);
  const output = text(batch.stdout);
  // Progress is printed only after the signal handlers have been installed.
  await once(batch.stderr, 'data');
  batch.kill('SIGINT');
  assert.deepEqual(await once(batch, 'exit'), [1, null]);
  assert.match(await output, /^verdict: interrupted/m);
});
