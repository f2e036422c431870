/** Tests responses that do not fit in memory together, with clients that read slowly or not at all. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SendProgress } from '@jackdaw/client/platform';
import { RequestScopes } from '../src/request-scope.ts';
import { limitsWith, scheduler, userNamed } from './scopes.ts';

/** More data than the kernel can buffer for one connection. */
const text = 'x'.repeat(16 * 1024 * 1024);
const skip = process.platform !== 'linux' && "needs the kernel's socket table";

/**
 * Starts a server that has enough memory for only one response. Each progress check that `tick` runs advances the server's
 * clock by one second.
 */
async function serve(context: TestContext) {
  const state = { nowMs: 0, builds: 0 };
  const checks = new Set<() => void>();
  const setTimer: typeof scheduler.setTimer = (delayMs, callback) => {
    if (delayMs !== 1_000) return scheduler.setTimer(delayMs, callback);
    checks.add(callback);
    return { cancel: () => void checks.delete(callback) };
  };
  const scopes = new RequestScopes({
    limits: limitsWith(1.5 * text.length),
    pool: 'apiMemory',
    clock: { monotonicMs: () => state.nowMs, wallMs: () => 0 },
    scheduler: { ...scheduler, setTimer },
  });
  const server = createServer((request, response) => {
    const build = async () => {
      state.builds++;
      return { text };
    };
    scopes
      .run({ request, response }, userNamed('anna'), async (scope) => response.end((await scope.respond(build)).text))
      .catch(() => response.destroy());
  });
  context.after(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const request = () => new Promise<IncomingMessage>((resolve) => void get({ host: '127.0.0.1', port }, resolve));
  const marks = context.mock.method(SendProgress.prototype, 'markOf').mock;
  const tick = async (): Promise<void> => {
    state.nowMs += 1_000;
    for (const check of [...checks]) if (checks.delete(check)) check();
    // A check reads the kernel's socket table, and the clock must stand still until it has finished.
    await marks.calls.at(-1)?.result;
    await sleep(50);
  };
  return { state, request, tick };
}

test('a client that reads nothing is disconnected, and the waiting response is built again', async (context) => {
  const { state, request, tick } = await serve(context);
  const unread = await request();
  const waiting = request();
  while (state.builds < 3) await tick();
  assert.equal((await textOf(await waiting)).length, text.length);
  await assert.rejects(textOf(unread), /aborted/);
});

test('a client that reads slowly gets its whole response while another request waits', { skip }, async (context) => {
  const { state, request, tick } = await serve(context);
  const slow = await request();
  const waiting = request();
  let bytes = 0;
  for await (const chunk of slow as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (state.nowMs < bytes / 128 && state.nowMs < 20_000) await tick();
  }
  assert.equal(bytes, text.length);
  assert.equal((await textOf(await waiting)).length, text.length);
});
