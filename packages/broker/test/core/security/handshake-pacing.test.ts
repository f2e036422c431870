/** Tests the limit on the TLS handshakes of one address. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp, type AddressInfo, type Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect, createServer } from 'node:tls';
import { skipWithoutSecondLoopback } from '@jackdaw/harness';
import { issueCertificate } from '@jackdaw/pki';
import { maxHandshakesPerAddress, paceHandshakes } from '../../../src/core/security/handshake-pacing.ts';

const skip = await skipWithoutSecondLoopback();

test('handshakes beyond the limit wait for a free slot, and other addresses do not wait', { skip }, async (context) => {
  const validity = { notBefore: new Date(0), notAfter: new Date(Date.now() + 86_400_000) };
  const { key, certificate } = issueCertificate({ commonName: 'broker', usage: 'both', ...validity });
  const server = createServer({ key, cert: certificate }, (socket) => socket.on('error', () => undefined).write('hello'));
  let started = 0;
  server.on('connection', () => started++);
  paceHandshakes(server, 60_000);
  const accepted: Socket[] = [];
  server.on('connection', (socket: Socket) => accepted.push(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => [server.close(), ...accepted.map((socket) => socket.destroy())]);
  const open = async (localAddress: string): Promise<Socket> => {
    const socket = connectTcp({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, localAddress });
    await once(server, 'connection');
    return socket.on('error', () => undefined);
  };
  const greeting = async (socket: Socket): Promise<string> =>
    String(await once(connect({ socket, rejectUnauthorized: false }), 'data'));

  const stall = async (): Promise<Socket> => {
    const [socket, before] = [await open('127.0.0.1'), started];
    socket.write(Buffer.of(0x16));
    while (started === before) await nextTurn();
    return socket;
  };

  await open('127.0.0.1');
  const stalled: Socket[] = [];
  for (let i = 0; i < maxHandshakesPerAddress; i++) stalled.push(await stall());
  const first = greeting(await open('127.0.0.1'));
  assert.equal(await greeting(await open('127.0.0.2')), 'hello');
  assert.equal(started, maxHandshakesPerAddress + 1, 'neither the silent connection nor the waiting one has started');
  stalled[0]?.destroy();
  assert.equal(await first, 'hello');

  assert.equal(await greeting(await open('127.0.0.1')), 'hello', 'a completed handshake frees its slot');
});
