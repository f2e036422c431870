/** Tests that share groups read only committed records from level 8 on, and that an upgrade does not change existing groups. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { initialFeaturesFile, initialFeaturesText } from '@jackdaw/broker';
import { alterShareOffsets, describeConfigs, TransactionalProducer } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('a share group from before level 8 still gets aborted records, and a new one does not', async (context) => {
  const directory = makeDirectory('level-7');
  mkdirSync(join(directory, '1'));
  writeFileSync(join(directory, '1', initialFeaturesFile), initialFeaturesText(new Map([['jackdaw.version', 7]])));
  const cluster = await startCluster({ directory, topics: { payments: { partitions: 1 } } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  const run = async (line: string) => {
    const result = await jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);
    assert.equal(result.code, 0, result.stderr);
    return result;
  };
  const isolationOf = async (name: string): Promise<string> => {
    const [group] = await describeConfigs(client, [{ type: 'group', name }], { keys: ['share.isolation.level'] });
    return `${group?.entries[0]?.value} ${group?.entries[0]?.source}`;
  };
  const create = (groupId: string) => alterShareOffsets(client, groupId, [{ topic: 'payments', partition: 0, offset: 0 }]);
  const producer = await TransactionalProducer.open(client, { transactionalId: 'payer' });
  for (const end of ['abort', 'commit'] as const) {
    producer.begin();
    await producer.send({ topic: 'payments', value: end });
    await producer[end]();
  }
  await create('old');
  await create('strict');
  await run('group config set strict share.isolation.level=read_committed');
  assert.match((await run('cluster features upgrade --dry-run')).stderr, /keep share\.isolation\.level=read_uncommitted: old\n/);
  assert.equal(await isolationOf('old'), 'read_uncommitted default');

  await run('cluster features upgrade');
  await create('new');
  await cluster.waitFor('the new default', async () => (await isolationOf('new')) === 'read_committed default');
  assert.equal((await run('consume payments --share -g old -n 2')).stdout, 'abort\ncommit\n');
  for (const group of ['strict', 'new'])
    assert.equal((await run(`consume payments --share -g ${group} -n 1`)).stdout, 'commit\n');
});
