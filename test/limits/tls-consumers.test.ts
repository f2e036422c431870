/** A TLS connection must not keep an encrypted copy of its largest response. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { makeDirectory } from '@jackdaw/harness';
import { issueCertificate } from '@jackdaw/pki';
import { apis } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { produce } from '../hardening/broker-probe.ts';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';
import { batchOf, frameOf, wideFetch } from './floods.ts';

const partitions = 8;
const batchBytes = 1_000_000;

/** Reads one response, and returns its size. */
async function readResponse(socket: TLSSocket): Promise<number> {
  let frameBytes = Infinity;
  let receivedBytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    if (receivedBytes === 0) frameBytes = 4 + chunk.readInt32BE(0);
    receivedBytes += chunk.length;
    if (receivedBytes >= frameBytes) break;
  }
  assert.equal(receivedBytes, frameBytes);
  return frameBytes;
}

test('100 TLS consumers each read 8 MB, and stay connected', { skip: skipUnlessLinux, timeout: 120_000 }, async (t) => {
  const validity = { notBefore: new Date(0), notAfter: new Date(Date.now() + 86_400_000) };
  const { key, certificate } = issueCertificate({ commonName: 'broker', usage: 'both', ...validity });
  const keystore = join(makeDirectory('tls-consumers'), 'broker.pem');
  writeFileSync(keystore, key + certificate);
  const [port = 0] = await freePorts(1);
  const broker = await CappedBroker.start({
    listener: `SSL://127.0.0.1:${port}`,
    settings: ['inter.broker.listener.name=PLAINTEXT', 'ssl.keystore.type=PEM', `ssl.keystore.location=${keystore}`],
  });
  t.after(() => broker.stop());
  await broker.createTopic('events', { partitions });
  const writer = await broker.open();
  const records = batchOf(batchBytes);
  for (let partition = 0; partition < partitions; partition++) await produce(writer, { topic: 'events', partition, records });

  const fetch = frameOf(apis.fetch, 12, { ...wideFetch('events', partitions), maxBytes: 50 * mebibyte });
  for (let i = 0; i < 100; i++) {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }).on('error', () => undefined);
    t.after(() => socket.destroy());
    await once(socket, 'secureConnect');
    socket.write(fetch);
    assert.ok((await readResponse(socket)) > (partitions - 1) * batchBytes);
  }
  assert.ok(broker.peakRssBytes < 350 * mebibyte, `the peak was ${Math.round(broker.peakRssBytes / mebibyte)} MiB`);
});
