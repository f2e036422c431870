/** Tests the registry's use of its topic with several brokers, concurrent writers, and delayed or failed commits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBrokers } from './memory-brokers.ts';

interface Registered {
  readonly id: number;
}

const topicSubjects = { subject: 's', recordPrefix: null };

async function withBrokers(count: number, use: (brokers: MemoryBrokers) => Promise<void>): Promise<void> {
  const brokers = await MemoryBrokers.start(count);
  try {
    await use(brokers);
  } finally {
    await brokers.close();
  }
  assert.deepEqual(brokers.calls.errors, []);
}

function schemaRecord(subject: string, id: number): { key: string; value: string } {
  const key = `{"keytype":"SCHEMA","subject":"${subject}","version":1,"magic":1}`;
  return { key, value: JSON.stringify({ subject, version: 1, id, schema: `x${id}`, deleted: false }) };
}

test('any broker serves reads, and only new registrations are forwarded to the leader', async () => {
  await withBrokers(2, async (brokers) => {
    const body = { schema: 'a' };
    const first = await brokers.request('POST', '/subjects/s/versions', { body, broker: 1 });
    assert.deepEqual([first.status, brokers.calls.forward], [200, 1]);
    assert.deepEqual(await brokers.request('POST', '/subjects/s/versions', { body, broker: 1 }), first);
    assert.equal(brokers.calls.forward, 1);
    assert.deepEqual(await brokers.get('/subjects/s/versions/latest', { broker: 1 }), first.body);
    const rejected = await brokers.request('POST', '/subjects/s/versions', { body: { schema: 'b' }, broker: 1 });
    assert.equal(rejected.status, 409);
    brokers.leader = -1;
    assert.equal(await brokers.send('POST', '/subjects/s/versions', { schema: 'a [b]' }), 50004);
  });
});

test('writes that arrive during a commit are batched, see each other, and complete only after their commit', async () => {
  await withBrokers(1, async (brokers) => {
    const commits: (() => void)[] = [];
    brokers.commit = () => new Promise((resolve) => void commits.push(resolve));
    const until = async (isSo: () => boolean): Promise<void> => {
      while (!isSo()) await brokers.request('GET', '/nothing');
    };
    let completed = 0;
    const register = (schema: string): Promise<unknown> =>
      brokers.postInProcess('/subjects/s/versions', { schema }).finally(() => completed++);
    const first = register('a');
    await until(() => commits.length === 1);
    const others = ['a [b]', 'a [b]', 'a [c]'].map(register);
    commits[0]?.();
    await first;
    await until(() => commits.length === 3);
    await brokers.request('GET', '/nothing');
    assert.equal(completed, 1);
    for (const commit of commits) commit();
    const versions = (await Promise.all(others)).map((response) => (response as { readonly version: number }).version);
    assert.deepEqual(versions, [2, 2, 3]);
  });
});

test('an unknown schema id triggers a topic read, and a cached id does not', async () => {
  await withBrokers(2, async (brokers) => {
    assert.equal(await brokers.get('/schemas/ids/7'), 40403);
    brokers.append(schemaRecord('s', 7));
    assert.equal(await brokers.get('/schemas/ids/7/schema'), 'x7');
    const { read } = brokers.calls;
    for (let i = 0; i < 10; i++) await brokers.get('/schemas/ids/7');
    assert.equal(brokers.calls.read, read);
  });
});

test('concurrent registrations get one id per distinct schema', async () => {
  await withBrokers(2, async (brokers) => {
    const register = async (i: number): Promise<number> => {
      const body = { schema: `a${i % 50}` };
      const response = await brokers.request('POST', `/subjects/s${i}/versions`, { body, broker: i % 2 });
      return (response.body as Registered).id;
    };
    const ids = await Promise.all(Array.from({ length: 200 }, (_, i) => register(i)));
    assert.equal(new Set(ids).size, 50);
    for (const [i, id] of ids.entries()) assert.equal(id, ids[i % 50]);
    assert.equal(brokers.records.length, 200);
  });
});

test('records from a concurrent writer are replayed before the next write', async () => {
  await withBrokers(1, async (brokers) => {
    await brokers.send('POST', '/subjects/s/versions', { schema: 'a' });
    // Let another writer append between one commit and the next.
    let left = 3;
    brokers.commit = () => {
      if (left-- > 0) queueMicrotask(() => brokers.append(schemaRecord(`other${left}`, 100 + left)));
      return new Promise((resolve) => setImmediate(resolve));
    };
    const responses = await Promise.all(
      [1, 2, 3, 4].map((i) => brokers.send('POST', `/subjects/t${i}/versions`, { schema: `b${i}` }) as Promise<Registered>),
    );
    const ids = responses.map(({ id }) => id);
    assert.equal(new Set(ids).size, 4);
    assert.ok(!ids.some((id) => id >= 100 && id <= 102), `${ids.join()}: ids of others`);
  });
});

test('uncommitted writes are invisible, and a failed commit leaves no state behind', async () => {
  await withBrokers(1, async (brokers) => {
    await brokers.send('POST', '/subjects/s/versions', { schema: 'a' });
    let fail: (error: Error) => void = () => undefined;
    const begun = new Promise<void>((resolve) => {
      brokers.commit = () => {
        resolve();
        return new Promise((_, reject) => (fail = reject));
      };
    });
    const write = brokers.send('POST', '/subjects/s/versions', { schema: 'a [b]' });
    await begun;
    const reads = [brokers.get('/schemas/ids/2'), brokers.get('/subjects/s/versions')];
    // Complete another round trip, to be sure that these reads have arrived.
    await brokers.request('GET', '/nothing');
    brokers.truncate(1);
    fail(new Error('another broker leads'));
    assert.equal(await write, 50001);
    assert.deepEqual(await Promise.all(reads), [40403, [1]]);
    brokers.commit = null;
    assert.equal(((await brokers.send('POST', '/subjects/t/versions', { schema: 'c' })) as Registered).id, 2);
  });
});

test('the registry is read-only while another registry writes, but still finds existing schemas', async () => {
  await withBrokers(1, async (brokers) => {
    await brokers.send('POST', '/subjects/s/versions', { schema: 'a' });
    brokers.readOnlyReason = 'another registry writes to _schemas';
    const { status, body } = await brokers.request('POST', '/subjects/s/versions', { body: { schema: 'a [b]' } });
    assert.deepEqual({ status, body }, { status: 422, body: { error_code: 42205, message: brokers.readOnlyReason } });
    assert.equal(((await brokers.send('POST', '/subjects/s/versions', { schema: 'a' })) as Registered).id, 1);
  });
});

test('a compatibility check against very many versions times out', async () => {
  await withBrokers(1, async (brokers) => {
    await brokers.send('PUT', '/config', { compatibility: 'NONE' });
    for (let i = 0; i < 60; i++) await brokers.send('POST', '/subjects/s/versions', { schema: `a [b${i}]` });
    await brokers.send('PUT', '/config', { compatibility: 'FULL_TRANSITIVE' });
    brokers.clockStepMs = 100;
    assert.equal(await brokers.send('POST', '/compatibility/subjects/s/versions', { schema: 'a' }), 50002);
    assert.equal(await brokers.send('POST', '/subjects/s/versions', { schema: 'a' }), 50002);
    brokers.clockStepMs = 1;
    assert.equal(((await brokers.send('POST', '/subjects/s/versions', { schema: 'a' })) as Registered).id, 61);
  });
});

test('a recreated topic is reread from the start', async () => {
  await withBrokers(1, async (brokers) => {
    for (const name of ['s', 't']) await brokers.send('POST', `/subjects/${name}/versions`, { schema: name });
    brokers.truncate(0);
    assert.deepEqual(await brokers.get('/subjects'), []);
  });
});

test('every kind of lookup by id sees a permanent deletion through another broker within a second', async () => {
  await withBrokers(4, async (brokers) => {
    await brokers.send('POST', '/subjects/s/versions', { schema: 'a' });
    const lookUp = async (): Promise<boolean[]> => [
      (await brokers.get('/schemas/ids/1', { broker: 1 })) !== 40403,
      (await brokers.registry(2).statusOf(1, topicSubjects, brokers.advance(0))) === 'registered',
      (await brokers.registry(3).schemaOf(1, brokers.caller)) !== null,
    ];
    assert.deepEqual(await lookUp(), [true, true, true]);
    await brokers.send('DELETE', '/subjects/s');
    await brokers.send('DELETE', '/subjects/s?permanent=true');
    brokers.advance(1_000);
    assert.deepEqual(await lookUp(), [false, false, false]);
  });
});

test('cached ids are still served while reads of the topic fail or hang', async () => {
  await withBrokers(1, async (brokers) => {
    await brokers.send('POST', '/subjects/s/versions', { schema: 'a' });
    for (const outage of [() => Promise.reject(new Error('no leader')), () => new Promise<never>(() => undefined)]) {
      brokers.outage = outage;
      brokers.advance(60_000);
      assert.equal(await brokers.get('/schemas/ids/1/schema'), 'a');
      assert.equal(await brokers.registry(0).statusOf(1, topicSubjects, brokers.advance(0)), 'registered');
    }
  });
});

test('the unknown ids of one request share a read of the topic, and a later request reads it again', async () => {
  await withBrokers(1, async (brokers) => {
    const requestMs = brokers.advance(0);
    brokers.advance(1);
    for (let id = 1; id <= 100; id++)
      assert.equal(await brokers.registry(0).statusOf(id, topicSubjects, requestMs), 'unregistered');
    assert.equal(brokers.calls.read, 1);
    brokers.append(schemaRecord('s', 7));
    assert.equal(await brokers.registry(0).statusOf(7, topicSubjects, brokers.advance(0)), 'registered');
  });
});
