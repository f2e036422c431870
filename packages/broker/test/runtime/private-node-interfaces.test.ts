/**
 * Detects changes in the undocumented parts of Node and V8 that Jackdaw uses (docs/decisions/0032-private-interfaces.md). The
 * gate runs this file on the newest Node too.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { fstatSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect as connectTls, createSecureContext, createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { SendProgress } from '@jackdaw/client/platform';
import { issueCertificate } from '@jackdaw/pki';
import { paceReads } from '../../src/core/net/http-read-pacing.ts';
import { sendCertificateAlert } from '../../src/core/security/tls-alert.ts';
import { collectGarbage } from '../../src/runtime/platform/collect-garbage.ts';
import { systemClock } from '../../src/runtime/time/system-clock.ts';

const options = { timeout: 20_000 };
const onUnix = { ...options, skip: process.platform === 'win32' && 'needs Unix sockets' };

function identityOf(commonName: string): { key: string; cert: string } {
  const validity = { notBefore: new Date(0), notAfter: new Date(Date.now() + 86_400_000) };
  const { key, certificate } = issueCertificate({ commonName, usage: 'both', ...validity });
  return { key, cert: certificate };
}

/** Starts the server, and returns both ends of one TCP connection to it. */
async function connectTo(context: TestContext, server: Server): Promise<{ client: Socket; accepted: Socket }> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  context.after(() => {
    for (const socket of [client, accepted]) socket.on('error', () => undefined).destroy();
    server.close();
  });
  return { client, accepted };
}

test('a TLS server takes the context for clients without SNI from _sharedCreds', options, async (context) => {
  const replacement = identityOf('replacement');
  const server = createTlsServer(identityOf('original'));
  Reflect.set(server, '_sharedCreds', createSecureContext(replacement));
  const { client } = await connectTo(context, server);
  const secured = connectTls({ socket: client, rejectUnauthorized: false });
  await once(secured, 'secureConnect');
  assert.deepEqual(secured.getPeerX509Certificate()?.raw, new X509Certificate(replacement.cert).raw);
});

for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
  test(`a ${maxVersion} client receives the alert that follows its handshake`, options, async (context) => {
    const server = createTlsServer({ ...identityOf('broker'), maxVersion, requestCert: true, rejectUnauthorized: false });
    const { client, accepted } = await connectTo(context, server);
    server.on('secureConnection', (socket: TLSSocket) => {
      sendCertificateAlert(accepted, socket);
      setImmediate(() => socket.destroy());
    });
    const secured = connectTls({ socket: client, ...identityOf('client'), rejectUnauthorized: false }).resume();
    await assert.rejects(once(secured, 'close'), { code: /^ERR_SSL_.*ALERT/ });
  });
}

test(
  "a TLS server starts a handshake only in its 'connection' listeners, even after input has arrived",
  options,
  async (context) => {
    const server = createTlsServer(identityOf('broker'));
    const starters = server.listeners('connection') as ((this: Server, socket: Socket) => void)[];
    server.removeAllListeners('connection');
    const { client, accepted } = await connectTo(context, server);
    const secured = connectTls({ socket: client, rejectUnauthorized: false });
    await once(accepted, 'readable');
    assert.ok(accepted.readableLength > 0, 'TLS has not read the ClientHello');
    for (const start of starters) start.call(server, accepted);
    await Promise.all([once(server, 'secureConnection'), once(secured, 'secureConnect')]);
  },
);

test("an HTTPS server's 'secureConnection' listeners serve HTTP on a plain socket", options, async (context) => {
  const server = createHttpsServer(identityOf('broker'), (_request, response) => response.end('plain'));
  const starters = server.listeners('secureConnection') as ((this: Server, socket: Socket) => void)[];
  server.removeAllListeners('connection');
  const { client, accepted } = await connectTo(context, server);
  for (const start of starters) start.call(server, accepted);
  client.write('GET / HTTP/1.0\r\n\r\n');
  assert.match(await text(client), /^HTTP\/1\.1 200 .*plain$/s);
});

test("the HTTP parser reads only what the socket's 'data' listeners are given", options, async (context) => {
  const total = 200;
  const highWaterMarks: number[] = [];
  const requestsPerSlice: number[] = [];
  let parsed = 0;
  const server = createHttpServer((request) => void highWaterMarks.push(request.readableHighWaterMark));
  server.on('connection', (socket: Socket) => {
    // This listener runs after the parser's, so it sees what each slice has yielded.
    socket.on('data', () => {
      requestsPerSlice.push(highWaterMarks.length - parsed);
      parsed = highWaterMarks.length;
      if (parsed === total) server.emit('parsed');
    });
    paceReads(socket);
  });
  const { client } = await connectTo(context, server);
  client.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(total));
  await once(server, 'parsed');
  assert.equal(Math.max(...requestsPerSlice), 43, 'a slice has 128 lines, and a request has three');
  assert.deepEqual(new Set(highWaterMarks), new Set([256]), "a request takes its socket's high-water mark");
});

test("an HTTP server that only emits 'listening' enforces its timeouts", options, async (context) => {
  const server = createHttpServer({ headersTimeout: 10, requestTimeout: 10, connectionsCheckingInterval: 10 });
  context.after(() => void server.close());
  server.emit('listening');
  const { client, accepted } = await connectTo(context, createServer({ pauseOnConnect: true }));
  server.emit('connection', accepted);
  accepted.resume();
  client.write('GET / HTTP/1.1\r\n');
  assert.match(String(await once(client, 'data')), /^HTTP\/1\.1 408 /);
});

test("a socket's _handle.fd is its file descriptor", onUnix, async (context) => {
  const { accepted } = await connectTo(context, createServer());
  const { _handle: handle } = accepted as unknown as { _handle: { fd: number } };
  assert.ok(fstatSync(handle.fd).isSocket());
});

test("a socket's _handle.writeQueueSize shrinks while one write is in progress", onUnix, async (context) => {
  const { client, accepted } = await connectTo(context, createServer());
  const progress = new SendProgress(systemClock);
  const queuedBytes = async (): Promise<number> => Number.parseInt(await progress.markOf(accepted));
  accepted.write(Buffer.alloc(64 << 20));
  const before = await queuedBytes();
  assert.ok(before > 0, `${before} bytes are queued`);
  while (accepted.writableLength > 0 && (await queuedBytes()) === before) {
    client.read();
    await nextTurn();
  }
  const after = await queuedBytes();
  assert.ok(after > 0 && after < before, `${before} bytes were queued, and now ${after}`);
});

test('V8 accepts the heap flags after startup', () => {
  const complaintsAbout = (flags: readonly string[]): string => {
    const script = `for (const flag of ${JSON.stringify(flags)}) require('node:v8').setFlagsFromString(flag)`;
    const { status, stderr } = spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' });
    assert.equal(status, 0, stderr);
    return stderr;
  };
  const flags = [
    '--heap-growing-percent=50',
    '--semi-space-growth-factor=1',
    '--no-concurrent-array-buffer-sweeping',
    '--no-parallel-scavenge',
  ];
  assert.equal(complaintsAbout(flags), '');
  assert.match(complaintsAbout(['--no-such-flag']), /no-such-flag/, 'V8 reports a flag that it does not know');
});

test('a full collection on demand frees an unreachable object', async () => {
  const reference = new WeakRef({});
  // A WeakRef keeps its target alive until the end of the turn.
  await nextTurn();
  collectGarbage('full');
  assert.equal(reference.deref(), undefined);
});

test('process._tickCallback runs pending ticks and promise continuations', async () => {
  // Microtasks cannot be drained from within a microtask, so start from a callback.
  const ran = await new Promise<string[]>((resolve) => {
    setImmediate(() => {
      const names: string[] = [];
      void Promise.resolve().then(() => names.push('continuation'));
      process.nextTick(() => names.push('tick'));
      (process as unknown as { _tickCallback?: () => void })._tickCallback?.();
      resolve([...names]);
    });
  });
  assert.deepEqual(ran, ['tick', 'continuation']);
});

test('a piped stdout has _handle.setBlocking', () => {
  const script = 'process.stdout._handle.setBlocking(true)';
  assert.equal(spawnSync(process.execPath, ['-p', script], { encoding: 'utf8' }).stdout, '0\n');
});

test('a logger outlasts a stalled reader of a blocking stdout, and its last line is written at exit', onUnix, async (context) => {
  const logger = new URL('../../src/runtime/logging/logger.js', import.meta.url);
  const program = `
    const { createLogger } = await import(${JSON.stringify(logger)});
    const log = createLogger({ nodeId: 1, level: 'info', format: 'json' });
    process.stdout._handle.setBlocking(true);
    for (let line = 0; line < 10_000; line++) log.info({ line }, 'x'.repeat(200));
    log.fatal('last');
    process.stderr.write('not frozen');
    process.exit(1);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
  context.after(() => child.kill('SIGKILL'));
  assert.equal(String(await once(child.stderr, 'data')), 'not frozen');
  const lines = (await text(child.stdout)).trimEnd().split('\n');
  const records = lines.map((line) => JSON.parse(line) as { msg: string; line?: number; droppedLines?: number });
  const droppedLines = records.reduce((sum, record) => sum + (record.droppedLines ?? 0), 0);
  assert.ok(droppedLines > 0);
  assert.equal(droppedLines + records.filter(({ line }) => line !== undefined).length, 10_000);
  assert.equal(records.at(-1)?.msg, 'last');
});
