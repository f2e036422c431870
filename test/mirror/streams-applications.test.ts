/** Tests that a migration does not pass as complete if a Kafka Streams application would lose its state. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  commitOffsets,
  createAcls,
  deleteAcls,
  deleteRecords,
  describeGroupLag,
  fetchOffsets,
  listOffsets,
} from '@jackdaw/client';
import { mirrorStatus } from '@jackdaw/mirror';
import type { ClusterOptions } from '@jackdaw/testing';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs, untilCaughtUp } from './commands.ts';
import { mirror, promote, until } from './two-clusters.ts';

/** Sets up a source with the topics and offsets of the application `count`, and another application that reads none of them. */
async function withApplication(context: TestContext, sourceOptions: ClusterOptions = {}) {
  const clusters = await migration(context, sourceOptions);
  const { source, from, to } = clusters;
  for (const topic of ['words', 'count-totals-changelog', 'count-v2-totals-changelog', 'other']) {
    await source.createTopic(topic, { partitions: 1 });
  }
  await source.produce('words', ['one', 'two', 'three']);
  await commitOffsets(from, 'count', { offsets: [{ topic: 'words', partition: 0, offset: 1 }] });
  await commitOffsets(from, 'count-v2', { offsets: [{ topic: 'other', partition: 0, offset: 0 }] });
  const start = async (settings: Record<string, string>, topicCount: number): Promise<void> => {
    await mirror(to, { 'bootstrap.servers': source.bootstrapServers, ...settings });
    await untilCaughtUp(to, topicCount);
    await until('the offsets', async () => (await fetchOffsets(to, 'count')).length > 0);
  };
  return { ...clusters, start };
}

const withAuthorizer = { config: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' } };
const unselected = /group count looks like .* without its state: the mirror does not select .* count-totals-changelog$/m;

test('verify and promote fail until the internal topics are selected', async (context) => {
  const { to, expect, start, untilComplete } = await withApplication(context);
  await start({ topics: 'words' }, 1);
  await expect('verify old', 1, unselected, /jackdaw mirror alter old --add-topic 'count-\*-changelog'/);
  await expect('promote old words', 1, unselected);
  await expect('alter old --add-topic count-totals-*', 0);
  await untilCaughtUp(to, 2);
  await untilComplete();
  await until('no problem', async () => (await mirrorStatus(to, 'old')).problems.length === 0);
  await expect('promote old words', 1, /promote these topics too: count-totals-changelog$/m);
  await expect('promote old count-totals-changelog', 1, /promote these topics too: words$/m);
  await expect('verify old words', 0);
  await expect('promote old words count-totals-changelog', 0);
  await expect('delete old', 0);
});

test('the preview and the status of a standby warn, and so does a failover without the source', async (context) => {
  const { source, to, expect, start } = await withApplication(context);
  await expect(`create old --source ${source.bootstrapServers} --topic words --dry-run`, 0, unselected);
  await start({ topics: 'words' }, 1);
  await until('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => unselected.test(message)),
  );
  await source.stop();
  await expect('promote old --now --yes', 0, unselected);
});

test('promote exits with 4 if a topic that was promoted earlier differs from the source', async (context) => {
  const { source, to, expect, start } = await withApplication(context);
  await start({ topics: 'other,words', groups: 'count' }, 2);
  await expect('alter old --exclude-group count', 0);
  await promote(to, 'words', 'finishing');
  await source.produce('words', ['late']);
  await expect('promote old', 4, /words lacks 1 record/, /those that were promoted earlier differ/);
});

test('verify is not complete while the source may hide internal topics', async (context) => {
  const { from, expect, start, untilComplete } = await withApplication(context, withAuthorizer);
  const everything = ['TOPIC:*', 'GROUP:*'] as const;
  const denial = { ...allow('ANONYMOUS', 'ALL', 'TOPIC:count-'), patternType: 'PREFIXED', permission: 'DENY' } as const;
  await createAcls(from, [
    ...everything.map((resource) => allow('ANONYMOUS', 'ALL', resource)),
    denial,
    allow('ANONYMOUS', 'ALL', 'CLUSTER:kafka-cluster'),
    { ...allow('ANONYMOUS', 'DESCRIBE', 'CLUSTER:kafka-cluster'), permission: 'DENY' },
  ]);
  await start({ topics: 'words', groups: 'count' }, 1);
  await expect('verify old', 1, /^unknown: if any of these groups is a Kafka Streams application.*: count$/m);
  await deleteAcls(from, [denial]);
  await expect('verify old', 1, unselected);
  await expect('alter old --add-topic count-totals-changelog', 0);
  await untilComplete();
});

test('internal topics that the source hides are found, and excluding the group accepts the loss', async (context) => {
  const { from, expect, start } = await withApplication(context, withAuthorizer);
  await createAcls(from, [allow('alice', 'ALL', 'TOPIC:count-totals-changelog')]);
  await start({ topics: 'words' }, 1);
  await expect('verify old', 1, unselected);
  await expect('alter old --add-topic count-totals-changelog', 0);
  await expect('promote old words', 1, /promote these topics too: count-totals-changelog$/m);
  await expect('alter old --topic words --exclude-group count', 0);
  await expect('promote old', 0);
});

test('a prefix on the internal topics fails verify and delete, unless this cluster has them too', async (context) => {
  const { target, expect, findings, start } = await withApplication(context);
  await start({ topics: 'words,count-totals-changelog', prefix: 'old.' }, 2);
  const renamed = /renames its internal topics count-totals-changelog \(old\.count-totals-changelog here\)/;
  await expect('verify old', 1, renamed, /a second mirror that has no prefix/);
  await expect('promote old --now --yes', 0, renamed, /delete the state directories/);
  await expect('delete old', 1, renamed);
  await target.createTopic('count-totals-changelog');
  const severities = (await findings()).filter(({ code }) => code === 'streams-state').map(({ severity }) => severity);
  assert.deepEqual(severities, ['warning']);
  await expect('delete old', 0);
});

test('records that the source has purged do not count as missed while the offsets are still being copied', async (context) => {
  const { from, to, start } = await withApplication(context);
  await start({ topics: 'words' }, 1);
  await setConfigs(to, 'mirror', 'old', { 'groups.exclude': 'count' });
  await deleteRecords(from, [{ topic: 'words', partition: 0, beforeOffset: 3 }]);
  const earliest = [{ topic: 'words', partition: 0, at: 'earliest' as const }];
  await until('the deletion', async () => (await listOffsets(to, earliest))[0]?.offset === 3);
  const deleted = async () => (await describeGroupLag(to, 'count'))?.deletedRecords;
  assert.equal(await deleted(), 0);
  await promote(to, 'words', 'finishing');
  await until('the warning', async () => (await deleted()) === 2);
});
