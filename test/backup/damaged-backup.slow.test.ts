/** Restores from backups with corrupt or missing objects, rehearses restores, and restores one point twice. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { alterConfigs, commitOffsets, TransactionalProducer } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { BackedUpCluster, fewInternalPartitions } from './backed-up-cluster.ts';

const source = '--from store --key-file key';

/** Changes a value in every bundle that has it. */
function corrupt(cluster: BackedUpCluster, value: string): void {
  for (const path of cluster.objects('bundles')) {
    writeFileSync(path, readFileSync(path, 'latin1').replace(value, value.toUpperCase()), 'latin1');
  }
}

/** The output ends with the notes on standard error. */
function jsonOf(output: string): Record<string, unknown> {
  return JSON.parse(output.slice(0, output.lastIndexOf('\n}') + 2)) as Record<string, unknown>;
}

test('a corrupt object costs only its records, which verify and restore list', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1 }, clicks: { partitions: 1 } } });
  const { jackdaw } = cluster;
  await jackdaw.produce('orders', ['intact']);
  for (const values of [['first'], ['lost-one', 'lost-two'], ['last']]) {
    await jackdaw.produce('clicks', values);
    await cluster.nextPoint();
  }
  corrupt(cluster, 'lost-one');
  const listed = /clicks-0: the object \S+ fails its checksum, so offsets 1 to 2 are missing/;
  await cluster.expect(`backup verify ${source}`, 1, new RegExp(`${listed.source}[^]*keep these objects`));
  await cluster.expect(`restore ${source} --data-dir restored/1`, 1, /BACKUP_DAMAGED[^]*add --skip-damaged/);
  await cluster.expect(`backup rehearse ${source} --temp-dir .`, 1, /BACKUP_DAMAGED/);
  await cluster.expect(`backup rehearse ${source} --temp-dir . --skip-damaged`, 1, /Result:? +failed[^]*offsets 1 to 2/);
  assert.ok(!readdirSync(cluster.directory).some((name) => name.startsWith('jackdaw-rehearsal')));
  await cluster.expect(`restore ${source} --topic clicks --as copy --skip-damaged`, 0, listed);
  assert.deepEqual(await jackdaw.values('copy'), ['first', 'last']);

  const { missing } = jsonOf(await cluster.expect(`restore ${source} --data-dir other --skip-damaged -o json`, 0));
  assert.match(JSON.stringify(missing), /^\[\{"topic":"clicks","partition":0,"startOffset":1,"endOffset":3,[^}]*\}\]$/);
  const restored = await cluster.restore({}, ' --skip-damaged');
  assert.deepEqual(await restored.values('orders'), ['intact']);
  assert.deepEqual(
    (await restored.messages('clicks')).map(({ offset }) => offset),
    [0, 3],
  );
});

test('the records of a transaction whose abort marker is lost stay hidden', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1 } } });
  const { jackdaw, client } = cluster;
  const [aborting, other] = [
    await TransactionalProducer.open(client, { transactionalId: 'aborting' }),
    await TransactionalProducer.open(client, { transactionalId: 'other' }),
  ];
  for (const producer of [aborting, other]) {
    producer.begin();
    await producer.send({ topic: 'orders', partition: 0, value: producer === other ? 'undecided' : 'aborted' });
  }
  await cluster.nextPoint();
  const before = cluster.objects('bundles');
  await aborting.abort();
  await jackdaw.waitFor('the upload of the marker', () => Promise.resolve(cluster.objects('bundles').length > before.length));
  await cluster.nextPoint();
  const ofMarker = cluster.objects('bundles').filter((path) => !before.includes(path));
  await jackdaw.produce('orders', ['displaced']);
  aborting.begin();
  await aborting.send({ topic: 'orders', partition: 0, value: 'committed' });
  await aborting.commit();
  await other.commit();
  await jackdaw.values('orders', { count: 3 });
  await cluster.nextPoint();
  for (const path of ofMarker) rmSync(path);

  const listed = /orders-0: the object \S+ is missing, so offsets 2 to 2 are missing, and the transaction\(s\) from offset 0, 1 /;
  await cluster.expect(`restore ${source} --topic orders --as copy --skip-damaged`, 0, listed);
  assert.deepEqual(await jackdaw.values('copy'), ['displaced', 'committed']);
  // Two abort markers do not fit into a gap of one offset.
  await cluster.expect(`restore ${source} --data-dir other --skip-damaged`, 0, new RegExp(`${listed.source}[^]*offsets 3 to 3`));
  assert.deepEqual(await (await cluster.restore({}, ' --skip-damaged')).values('orders'), ['committed']);
});

const tiering = {
  'remote.log.storage.system.enable': true,
  'remote.log.manager.task.interval.ms': 50,
  'log.retention.check.interval.ms': 100,
};
const tiered = { partitions: 1, configs: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } };

function filesIn(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
}

test('a rehearsal checks the newest point, and leaves neither files nor connections', async (t) => {
  const cluster = await BackedUpCluster.start(t, { brokers: 3, topics: { orders: tiered }, config: tiering });
  const { jackdaw, client, directory } = cluster;
  let connections = 0;
  const mirrorSource = createServer((socket) => void (connections++, socket.destroy()));
  await new Promise<void>((resolve) => mirrorSource.listen(0, '127.0.0.1', resolve));
  t.after(() => mirrorSource.close());
  const { port } = mirrorSource.address() as { port: number };
  const changes = Object.entries({ 'bootstrap.servers': `127.0.0.1:${port}` }).map(([key, value]) => ({
    key,
    value,
    operation: 'set' as const,
  }));
  assert.ifError((await alterConfigs(client, { type: 'mirror', name: 'old' }, changes)).error);
  await jackdaw.waitFor('the mirror', () => Promise.resolve(connections > 0));
  await jackdaw.produce('orders', ['one', 'two']);
  await commitOffsets(client, 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 1 }] });
  await cluster.nextPoint();
  await cluster.expect('backup list', 0, /BACKUP +POINT[^]*the cluster's store is /);
  await jackdaw.stop();
  await cluster.expect('backup list', 2, /no store specified, and the cluster at \S+ did not name one[^]*--from/);

  const [objects, connectionsBefore] = [filesIn(join(directory, 'store')), connections];
  mkdirSync(join(directory, 'spare'));
  const result = jsonOf(await cluster.expect(`backup rehearse ${source} --temp-dir spare -o json`, 0));
  assert.deepEqual([result['hasPassed'], result['groups'], result['problems']], [true, 1, []]);
  assert.ok(Number(result['totalMs']) >= Number(result['restoreMs']) && Number(result['restoreMs']) > 0);
  assert.deepEqual(filesIn(join(directory, 'spare')), []);
  assert.deepEqual(filesIn(join(directory, 'store')), objects);
  assert.equal(connections, connectionsBefore);
  await cluster.expect(`backup rehearse ${source} --temp-dir nowhere`, 2, /--temp-dir: ENOENT/);
});

test('two restores of one point have one cluster id, but separate folders in the store', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: tiered }, config: tiering });
  const store = join(cluster.directory, 'store');
  await cluster.jackdaw.produce('orders', ['one', 'two']);
  await cluster.nextPoint();
  await cluster.jackdaw.stop();
  const config = { ...fewInternalPartitions, ...tiering, 'jackdaw.store.url': store };
  const withTier = `--set remote.log.storage.system.enable=true --set jackdaw.store.url=${store}`;
  const [ids, folders] = [new Set<string>(), [] as string[]];
  for (const name of ['first', 'second']) {
    const known = readdirSync(store);
    const output = await cluster.expect(`restore ${source} --data-dir ${name}/1 ${withTier} -o name -q`, 0);
    ids.add(output.trim());
    await using restored = await startCluster({ directory: join(cluster.directory, name), config });
    const isTiered = (): boolean =>
      !readdirSync(join(cluster.directory, name, '1', 'orders-0')).includes(`${'0'.repeat(20)}.log`);
    await restored.waitFor('the tier', () => Promise.resolve(isTiered()));
    folders.push(...readdirSync(store).filter((folder) => !known.includes(folder)));
  }
  assert.equal(ids.size, 1);
  assert.equal(folders.length, 2);
  const [ofFirst = '', ofSecond = ''] = folders;
  rmSync(join(store, ofFirst), { recursive: true });
  await using second = await startCluster({ directory: join(cluster.directory, 'second'), config });
  assert.deepEqual(await second.values('orders'), ['one', 'two']);

  const piece = filesIn(join(store, ofSecond)).find((path) => path.endsWith('.piece')) ?? assert.fail('there is no piece');
  await cluster.expect(
    `log dump store/${ofSecond}/${piece} --print-data-log --verify`,
    0,
    /0 {2}null = "one"\n[^]*1 {2}null = "two"\n$/,
  );
});
