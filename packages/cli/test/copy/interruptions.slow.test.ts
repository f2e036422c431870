/** Tests that a copy writes each record exactly once, whichever of its requests is the last before it is interrupted. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  Cluster,
  ConnectionError,
  copyTopic,
  deleteRecords,
  fetchOffsets,
  type CopyFilter,
  type CopyParams,
} from '@jackdaw/client';
import { apis } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { loadCodecs } from '../../src/load-codecs.ts';

const values = Array.from({ length: 12 }, (_, i) => String(i).padEnd(300, '.'));
/** With this limit, the target takes two records per batch. */
const smallBatches = new Map([['max.message.bytes', '1100']]);
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 1, topics: { source: { partitions: 1 } } });
  await cluster.produce('source', values);
});
after(() => cluster.stop());

/** Runs in place of each request that changes the target. `send` sends that request. */
type Intercept = (send: () => Promise<unknown>, isProduce: boolean) => Promise<unknown>;

async function copy(
  topic: string,
  intercept: Intercept = (send) => send(),
  overrides: Partial<CopyParams> = {},
  from = 'source',
) {
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, codecs: await loadCodecs() });
  const changing: readonly unknown[] = [apis.produce, apis.txnOffsetCommit, apis.endTxn, apis.createTopics];
  for (const method of ['callNode', 'callLeader'] as const) {
    const call = client[method].bind(client) as (...args: unknown[]) => Promise<unknown>;
    const intercepted = (...args: unknown[]): Promise<unknown> =>
      changing.includes(args[1]) ? intercept(() => call(...args), args[1] === apis.produce) : call(...args);
    Object.assign(client, { [method]: intercepted });
  }
  const ignore = (): void => undefined;
  try {
    return await copyTopic({
      source: { cluster: client, topic: from },
      target: { cluster: client, topic },
      partitions: null,
      filter: null,
      findSchema: null,
      configs: smallBatches,
      isAppending: false,
      signal: new AbortController().signal,
      events: { onCreated: ignore, onContinued: ignore, onProgress: ignore, onWarning: ignore },
      ...overrides,
    });
  } finally {
    await client.close();
  }
}

/** Like a killed process, sends nothing after `count` requests, and does not see the response to the last one. */
function crashAfter(count: number, isCounted: (isProduce: boolean) => boolean = () => true): Intercept {
  let sent = 0;
  return async (send, isProduce) => {
    const response = sent < count ? await send() : undefined;
    if (isCounted(isProduce)) sent++;
    if (sent >= count) throw new Error('crashed');
    return response;
  };
}

async function stored(topic: string): Promise<(string | null)[]> {
  return cluster.values(topic, { isolationLevel: 'read_uncommitted' });
}

test('a copy that crashes after any request continues without losing or repeating a record', async () => {
  let count = 1;
  for (; ; count++) {
    const topic = `crash-${count}`;
    const hasCrashed = await copy(topic, crashAfter(count)).then(
      () => false,
      (error: Error) => error.message === 'crashed' || assert.fail(error),
    );
    await copy(topic);
    assert.deepEqual(await stored(topic), values, `after ${count} requests`);
    if (!hasCrashed) break;
  }
  assert.ok(count > 12, `only ${count} requests`);
});

test("repeated crashes lose nothing among another producer's identical records", async () => {
  await cluster.createTopic('shared', { partitions: 1, configs: Object.fromEntries(smallBatches) });
  const foreign = values[4] ?? '';
  for (let run = 0; run < 3; run++) {
    await cluster.produce('shared', [{ key: 'other', value: foreign }]);
    await assert.rejects(copy('shared', crashAfter(1, Boolean), { isAppending: true }), /crashed/);
  }
  await copy('shared');
  const records = await cluster.messages('shared', { isolationLevel: 'read_uncommitted' });
  const copied = records.filter(({ key }) => key === null).map(({ value }) => Buffer.from(value ?? []).toString());
  assert.deepEqual([copied, records.length], [values, values.length + 3]);
});

test('a run that is overtaken before any of its batches writes no duplicates, and stops', async () => {
  for (let position = 1; position <= 6; position++) {
    const topic = `overtaken-${position}`;
    let batches = 0;
    const overtake: Intercept = async (send, isProduce) => {
      if (isProduce && ++batches === position) await copy(topic);
      return send();
    };
    await assert.rejects(copy(topic, overtake), { code: 'TAKEN_OVER' });
    assert.deepEqual(await stored(topic), values);
  }
});

test('a batch whose response is lost is found in the target, and not sent again', async () => {
  let batches = 0;
  await copy('lossy', async (send, isProduce) => {
    const response = await send();
    if (isProduce && ++batches % 2 === 0) throw new ConnectionError('broker', 'the connection was closed');
    return response;
  });
  assert.deepEqual([await stored('lossy'), batches], [values, 6]);
});

test('of two runs that start at once, at least one completes the copy', async () => {
  const results = await Promise.allSettled([copy('raced'), copy('raced')]);
  assert.ok(results.some(({ status }) => status === 'fulfilled'));
  assert.deepEqual(await stored('raced'), values);
});

test("the group that stores the progress has no offsets, so it never counts as the target's lagging consumer", async () => {
  const { name } = await copy('unread');
  assert.deepEqual(await fetchOffsets(await cluster.client(), name), []);
  assert.equal((await copy('unread')).records, 0);
});

test('a pending batch that has lost records in the source is rebuilt, and the earlier run is fenced', async () => {
  const filterOf = (missing: number): CopyFilter => ({
    id: 'like compaction',
    open: () =>
      Promise.resolve({
        sinceTimestamp: undefined,
        select: (records) => Promise.resolve(records.map(({ offset }) => offset !== missing)),
      }),
  });
  let batches = 0;
  const overtake: Intercept = async (send, isProduce) => {
    if (isProduce && ++batches === 2) await copy('compacted', undefined, { filter: filterOf(5) });
    return send();
  };
  await assert.rejects(copy('compacted', overtake, { filter: filterOf(-1) }));
  assert.deepEqual(await stored('compacted'), values.toSpliced(5, 1));
});

test('records that the source deletes between two runs are reported', async () => {
  await cluster.createTopic('trimmed', { partitions: 1 });
  await cluster.produce('trimmed', values);
  await assert.rejects(copy('gaps', crashAfter(1, Boolean), {}, 'trimmed'), /crashed/);
  await deleteRecords(await cluster.client(), [{ topic: 'trimmed', partition: 0, beforeOffset: 7 }]);
  assert.equal((await copy('gaps', undefined, {}, 'trimmed')).hasGaps, true);
  assert.deepEqual(await stored('gaps'), values.toSpliced(2, 5));
});

test('a step with more batches than a checkpoint can list is written in parts', async () => {
  const many = Array.from({ length: 450 }, (_, i) => String(i).padEnd(300, '.'));
  await cluster.createTopic('many', { partitions: 1 });
  await cluster.produce('many', many);
  await assert.rejects(copy('parts', crashAfter(130, Boolean), {}, 'many'), /crashed/);
  assert.equal((await copy('parts', undefined, {}, 'many')).records, 450 - 260);
  assert.deepEqual(await stored('parts'), many);
});
