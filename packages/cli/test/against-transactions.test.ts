/**
 * Tests `jackdaw transaction` and `produce --transactional-id` against a running cluster.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Cluster, createTopics, deleteTopics, TransactionalProducer, type TransactionDescription } from '@jackdaw/client';
import { jackdaw, type Finished } from './jackdaw-process.ts';

const bootstrap = process.env['JACKDAW_TEST_BOOTSTRAP'] ?? '';
const skip = bootstrap === '' ? 'JACKDAW_TEST_BOOTSTRAP is not set: nothing here was tested' : false;
const topic = `cli-transactions-${randomUUID().slice(0, 8)}`;
let cluster: Cluster;

before(async () => {
  if (skip !== false) return;
  cluster = await Cluster.connect({ bootstrapServers: bootstrap });
  await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: 1 }]);
});

after(async () => {
  if (skip !== false) return;
  await deleteTopics(cluster, [topic]);
  await cluster.close();
});

function run(command: string, input?: string): Promise<Finished> {
  return jackdaw([...command.split(' '), '-b', bootstrap], input === undefined ? {} : { input });
}

async function committed(): Promise<string> {
  const { stdout } = await run(`consume ${topic} --from-beginning --exit`);
  return stdout;
}

test('produce --transactional-id commits all records or none', { skip }, async () => {
  const id = randomUUID();
  const whole = await run(`produce ${topic} -K : --transactional-id ${id}`, 'a:1\nb:2\n');
  assert.equal(whole.code, 0, whole.stderr);
  const broken = await run(`produce ${topic} -K : --transactional-id ${id}`, 'c:3\nno key\n');
  assert.equal(broken.code, 1);
  assert.match(broken.stderr, /error: ABORTED: the transaction was aborted, so nothing was written: line 2/);
  assert.equal(await committed(), '1\n2\n');
});

test('consume follows isolation.level, and rejects a misspelled one', { skip }, async () => {
  const producer = await TransactionalProducer.open(cluster, { transactionalId: randomUUID() });
  producer.begin();
  await producer.send({ topic, value: 'aborted' });
  await producer.abort();
  const consume = (level: string) => run(`consume ${topic} --from-beginning --exit -X isolation.level=${level}`);
  assert.equal((await consume('READ_COMMITTED')).stdout, '1\n2\n');
  assert.equal((await consume('')).stdout, '1\n2\n');
  const uncommitted = await consume('read_uncommitted');
  assert.match(uncommitted.stdout, /\naborted\n$/);
  assert.match(uncommitted.stderr, /at offset \d+ was aborted/);
  const exported = (await consume('read_uncommitted -f json --raw')).stdout.trimEnd().split('\n');
  const statuses = exported.map((line) => (JSON.parse(line) as { status?: string }).status);
  assert.deepEqual([...statuses.slice(0, 2), ...new Set(statuses.slice(2))], [undefined, undefined, 'aborted']);
  assert.match((await run(`produce ${topic} -f json`, exported.at(-1))).stderr, /the record was not committed/);
  const { code, stdout, stderr } = await consume('read_commited');
  assert.deepEqual([code, stdout], [2, '']);
  assert.match(stderr, /isolation.level is "read_commited", but must be read_uncommitted or read_committed/);
  assert.match(
    (await run(`consume ${topic} --share -g g --timeout-ms 1 -X isolation.level=read_committed`)).stderr,
    /--share ignores/,
  );
});

test('an open transaction can be listed, described and aborted', { skip }, async () => {
  const transactionalId = randomUUID();
  const producer = await TransactionalProducer.open(cluster, { transactionalId });
  producer.begin();
  await producer.send({ topic, value: 'open' });
  const consume = `consume ${topic} --isolation-level read_committed`;
  assert.equal(await committed(), '1\n2\n', '--exit ends at the last stable offset');
  assert.equal((await run(`${consume} --range 0:0-100`)).stdout, '1\n2\n');
  for (const limit of ['--exit', '--timeout-ms 500']) {
    assert.match(
      (await run(`consume ${topic} --from-beginning ${limit}`)).stderr,
      /an open transaction holds back the records of/,
    );
  }
  assert.equal((await run(`${consume} --range 0:0-1`)).stderr, '');
  assert.match(
    (await run(`consume ${topic} --offset -1 --exit -f json --isolation-level read_uncommitted`)).stdout,
    /"status":"unstable"/,
  );
  assert.ok((await run('transaction list --state Ongoing -o name')).stdout.split('\n').includes(transactionalId));
  const described = JSON.parse((await run(`transaction describe ${transactionalId} -o json`)).stdout) as TransactionDescription[];
  assert.equal(described[0]?.state, 'Ongoing');
  assert.deepEqual(described[0].partitions, [{ topic, partition: 0 }]);
  const hanging = await run(`txn find-hanging ${topic} --older-than 0s`);
  assert.match(hanging.stdout + hanging.stderr, /no hanging transactions/);
  assert.equal((await run(`transaction abort ${transactionalId}`)).code, 2);
  const aborted = await run(`transaction abort ${transactionalId} -y`);
  assert.match(aborted.stderr, /records of any open transaction are discarded.*\naborted the transaction of/);
  await assert.rejects(producer.commit(), { name: 'KafkaError' });
  assert.equal(await committed(), '1\n2\n');
});

test('aborting an unknown or non-hanging transaction fails', { skip }, async () => {
  const unknown = await run('transaction abort nobody');
  assert.match(unknown.stderr, /error: TRANSACTIONAL_ID_NOT_FOUND/);
  const nothing = await run(`transaction abort --topic ${topic} --partition 0 --start-offset 0`);
  assert.match(nothing.stderr, /error: NOT_HANGING/);
  assert.equal((await run('transaction abort')).code, 2);
});
