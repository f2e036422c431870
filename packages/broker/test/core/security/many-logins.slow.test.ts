/** Tests that many valid and invalid logins neither stall authenticated clients nor flood the log. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { Cluster, createTopics, Producer } from '@jackdaw/client';
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  saslHandshakeRequest,
  saslHandshakeResponse,
} from '@jackdaw/protocol';
import { RawClient } from './raw-client.ts';
import { startSecured } from './secured-brokers.ts';

const module = (kind: string, options: string): string =>
  `org.apache.kafka.common.security.${kind}LoginModule required ${options};`;
const settings = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'security.inter.broker.protocol': 'PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': module('plain.Plain', 'user_alice="wonder"'),
  'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config': module('scram.Scram', 'username="admin" password="s3cret"'),
  'connection.failed.authentication.delay.ms': '10',
};

/** Authenticates with PLAIN and returns the error code. */
async function logIn(port: number, user: string, password: string): Promise<number | undefined> {
  const client = await RawClient.open(port);
  try {
    client.send({ schema: saslHandshakeRequest, version: 1, body: { mechanism: 'PLAIN' } });
    await client.next(saslHandshakeResponse, 1);
    client.send({ schema: saslAuthenticateRequest, version: 2, body: { authBytes: Buffer.from(`\0${user}\0${password}`) } });
    return (await client.next(saslAuthenticateResponse, 2))?.errorCode;
  } finally {
    client.close();
  }
}

test('hundreds of mostly invalid logins do not stall a producer', { timeout: 60_000 }, async (context) => {
  const { broker, bootstrapServers, lines } = await startSecured(context, settings);
  const sasl = { mechanism: 'SCRAM-SHA-256', username: 'admin', password: 's3cret' } as const;
  const cluster = await Cluster.connect({ bootstrapServers, sasl });
  context.after(() => cluster.close());
  await createTopics(cluster, [{ name: 'orders', partitions: 1, replicationFactor: 1 }]);
  const producer = new Producer(cluster);

  let isOver = false;
  const waits: number[] = [];
  const load = (async () => {
    while (!isOver) {
      const beganMs = performance.now();
      await producer.send({ topic: 'orders', value: Buffer.from('x') });
      waits.push(performance.now() - beganMs);
    }
  })();
  const outcomes = new Map<number | undefined, number>();
  const queue = Array.from({ length: 400 }, (_, i) => i);
  const visitor = async (): Promise<void> => {
    for (let i = queue.shift(); i !== undefined; i = queue.shift()) {
      const code = i % 10 === 0 ? await logIn(broker.port, 'alice', 'wonder') : await logIn(broker.port, `guess-${i}`, 'wonder');
      outcomes.set(code, (outcomes.get(code) ?? 0) + 1);
    }
  };
  await Promise.all(Array.from({ length: 20 }, visitor));
  isOver = true;
  await load;

  assert.deepEqual([outcomes.get(0), outcomes.get(58), outcomes.size], [40, 360, 2]);
  // The limit is half of the minimum group session timeout.
  const longestMs = Math.max(...waits);
  assert.ok(waits.length > 20 && longestMs < 3_000, `${waits.length} records, the slowest after ${Math.round(longestMs)} ms`);
  // All logins may have happened within one second. The count of omitted lines appears in the next second's first line.
  const logged = (): string[] => lines('"msg":"authentication failed for').filter((line) => !line.includes('"level":"debug"'));
  while (!logged().some((line) => line.includes('the-last-guess'))) await logIn(broker.port, 'the-last-guess', 'wonder');
  const rejections = logged();
  assert.ok(rejections.length >= 20 && rejections.length < 360, `${rejections.length} lines about rejected logins`);
  assert.ok(rejections.some((line) => line.includes('"leftOut":')));
});
