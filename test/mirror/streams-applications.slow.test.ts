/** Tests that a migration does not pass as complete if a Kafka Streams application would lose its state. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  commitOffsets,
  createAcls,
  deleteAcls,
  deleteGroups,
  deleteRecords,
  deleteTopics,
  describeGroupLag,
  fetchOffsets,
  listOffsets,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import type { ClusterOptions } from '@jackdaw/testing';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs, untilCaughtUp } from './commands.ts';
import { mirror, promote } from './two-clusters.ts';

/** What Kafka Streams commits with an offset: the version 2, the partition time, and no processor metadata. */
const streamsMetadata = Buffer.from('02' + '0000019b6a000000', 'hex').toString('base64');

function commit(cluster: Cluster, groupId: string, topic: string, metadata: string) {
  return commitOffsets(cluster, groupId, { offsets: [{ topic, partition: 0, offset: 1, metadata }] });
}

/** Sets up a source with the topics and offsets of the application `count`, and another application that reads none of them. */
async function withApplication(context: TestContext, sourceOptions: ClusterOptions = {}) {
  const clusters = await migration(context, sourceOptions);
  const { source, from, to } = clusters;
  for (const topic of ['words', 'count-totals-changelog', 'count-v2-totals-changelog', 'other']) {
    await source.createTopic(topic, { partitions: 1 });
  }
  await source.produce('words', ['one', 'two', 'three']);
  await source.produce('other', ['one']);
  await commit(from, 'count', 'words', streamsMetadata);
  await commit(from, 'count-v2', 'other', streamsMetadata);
  const start = async (settings: Record<string, string>, topicCount: number): Promise<void> => {
    await mirror(to, { 'bootstrap.servers': source.bootstrapServers, ...settings });
    await untilCaughtUp(to, topicCount);
    await retryUntil('the offsets', async () => (await fetchOffsets(to, 'count')).length > 0);
  };
  return { ...clusters, start };
}

const withAuthorizer = { config: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' } };
const unselected = /application count would resume without its state: the mirror does not select .* count-totals-changelog$/m;

test('verify and promote fail until the internal topics are selected', async (context) => {
  const { to, expect, start, untilComplete } = await withApplication(context);
  await start({ topics: 'words' }, 1);
  await expect('verify old', 1, unselected, /jackdaw mirror alter old --add-topic count-totals-changelog /);
  await expect('promote old words', 1, unselected);
  await expect('alter old --add-topic count-totals-*', 0);
  await untilCaughtUp(to, 2);
  await untilComplete();
  await retryUntil('no problem', async () => (await mirrorStatus(to, 'old')).problems.length === 0);
  await expect('promote old words', 1, /promote these topics too: count-totals-changelog$/m);
  await expect('promote old count-totals-changelog', 1, /promote these topics too: words$/m);
  await expect('verify old words', 0);
  await expect('promote old words count-totals-changelog', 0, /delete the state directories/);
  await expect('delete old', 0);
});

test('the preview and the status of a standby warn, and so does a failover without the source', async (context) => {
  const { source, to, expect, start } = await withApplication(context);
  await expect(`create old --source ${source.bootstrapServers} --topic words --dry-run`, 0, unselected);
  await start({ topics: 'words' }, 1);
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => unselected.test(message)),
  );
  await source.stop();
  await expect('promote old --now --yes', 0, unselected);
});

test('a plain group neither hides an application with a shorter id, nor counts as one', async (context) => {
  const { source, from, expect, findings, start } = await withApplication(context);
  await source.createTopic('billing-db-changelog', { partitions: 1 });
  for (const groupId of ['count-totals', 'billing']) await commit(from, groupId, 'other', '');
  await source.createTopic('count-totals-store-changelog', { partitions: 1 });
  await start({ topics: 'words,other,count-totals-changelog,count-v2-*' }, 4);
  const found = (await findings()).filter(({ code }) => code === 'streams-state');
  assert.deepEqual(
    found.map(({ severity, resource }) => `${severity} ${resource}`),
    ['warning billing', 'difference count'],
  );
  await expect('promote old other count-v2-totals-changelog', 0, /ignore this if group billing is a plain consumer group/);
});

test('state without its group fails verify and promote, until its topics are excluded and deleted', async (context) => {
  const { to, expect, start, untilComplete } = await withApplication(context);
  await start({ topics: 'words,count-totals-changelog' }, 2);
  await expect('alter old --exclude-group count', 0);
  const reprocesses = /application count would process its input again on top of its state/;
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => reprocesses.test(message)),
  );
  await expect('verify old', 1, reprocesses, /--exclude count-totals-changelog .* delete those topics here/);
  await expect('promote old --timeout 2s', 1, reprocesses);
  await expect('verify old words', 0, /before you promote any topic that it reads, run .* --add-group count/);
  await expect('alter old --exclude count-*-changelog', 0);
  await deleteTopics(to, ['count-totals-changelog']);
  await untilComplete();
});

for (const [first, second] of [
  ['words', 'count-totals-changelog'],
  ['count-totals-changelog', 'words'],
] as const) {
  test(`${second} cannot be promoted if ${first} was promoted before the whole application was selected`, async (context) => {
    const { source, to, expect } = await withApplication(context);
    await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: first, groups: 'none' });
    await untilCaughtUp(to, 1);
    await promote(to, first, 'finishing');
    await expect(`alter old --add-topic ${second} --add-group count`, 0);
    await untilCaughtUp(to, 1);
    await expect(`promote old ${second}`, 1, new RegExp(`must be promoted together, but these already are: ${first}$`, 'm'));
  });
}

test('alter warns if an exclusion covers an added topic or group', async (context) => {
  const { expect, start } = await withApplication(context);
  await start({ topics: 'words', 'topics.exclude': 'count-*,other', 'groups.exclude': 'count-v2' }, 1);
  await expect(
    'alter old --add-topic count-totals-* --add-group count-v2',
    0,
    /topic count-totals-\* is still excluded; .* --unexclude 'count-\*'$/m,
    /group count-v2 is still excluded; .* --unexclude-group count-v2$/m,
  );
  for (const options of ['--add-topic other --unexclude other', '--add-topic co*', '--add-group count']) {
    assert.doesNotMatch((await expect(`alter old ${options}`, 0)).text, /still excluded/);
  }
});

test('an excluded group that the source does not let the mirror read may be an application', async (context) => {
  const { source, from, to, expect } = await withApplication(context, withAuthorizer);
  await createAcls(from, [allow('alice', 'ALL', 'GROUP:count')]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'groups.exclude': 'count' });
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ resource }) => resource === 'count'),
  );
  await expect('verify old', 1, /group count, if it is a Kafka Streams application, would process its input again/);
});

test('an application that has consumed here before its promotion fails, until its group is deleted here', async (context) => {
  const { to, expect, start, untilComplete } = await withApplication(context);
  await start({ topics: 'words,count-totals-changelog' }, 2);
  await commitOffsets(to, 'count', { offsets: [{ topic: 'words', partition: 0, offset: 3 }] });
  await expect('promote old --timeout 2s', 1, /application count is ahead here/, /jackdaw group delete count/);
  await deleteGroups(to, ['count']);
  await untilComplete();
  assert.equal((await fetchOffsets(to, 'count'))[0]?.offset, 1);
});

test('state cannot be promoted without its input', async (context) => {
  const { source, to, expect, untilComplete } = await withApplication(context);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'count-totals-changelog' });
  await untilCaughtUp(to, 1);
  await expect('promote old', 1, /^streams-state: .* inputs of Kafka Streams application count: words$/m, /--add-topic words/);
  await expect('alter old --add-topic words', 0);
  await untilComplete();
});

test('an offset here in a partition where the source has none counts as ahead', async (context) => {
  const { to, expect, start } = await withApplication(context);
  await start({ topics: 'words,other,count-totals-changelog', groups: 'count' }, 3);
  await commit(to, 'count', 'other', '');
  await expect('verify old', 1, /application count is ahead here.*: other-0 at 1$/m);
});

test('state cannot be promoted without the offsets in an input that is already here', async (context) => {
  const { source, target, to, expect } = await withApplication(context);
  await target.createTopic('words', { partitions: 1 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'count-totals-changelog' });
  await untilCaughtUp(to, 1);
  await expect('promote old', 1, /application count has offsets that this mirror does not copy.*: words-0 at 1$/m);
  await commit(to, 'count', 'words', '');
  await expect('promote old', 0);
});

test('an unselected application does not block the promotion of one whose id starts with its id', async (context) => {
  const { source, to, expect } = await withApplication(context);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, groups: 'count-v2' });
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ resource }) => resource === 'count'),
  );
  await expect('verify old', 1, /--exclude count-totals-changelog /);
  await expect('alter old --group none', 0);
  await retryUntil('both problems', async () => (await mirrorStatus(to, 'old')).problems.length === 2);
  await expect('verify old', 1, /--exclude count-totals-changelog /, /--exclude count-v2-totals-changelog /);
  await expect('alter old --group count-v2', 0);
  await expect('promote old other count-v2-totals-changelog', 0);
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
  await expect('verify old', 1, /^unknown: the source may hide internal topics of Kafka Streams application count/m);
  await expect('promote old', 1, /may hide internal topics/);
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

test('a prefix on the internal topics fails verify and delete, even if the application has created its own', async (context) => {
  const { target, expect, start } = await withApplication(context);
  await start({ topics: 'words,count-totals-changelog', prefix: 'old.' }, 2);
  const renamed = /renames its internal topics count-totals-changelog \(old\.count-totals-changelog here\)/;
  await target.createTopic('count-totals-changelog');
  await expect('verify old', 1, renamed, /a mirror that has no prefix/);
  await expect('promote old --now --yes', 0, renamed, /delete the state directories/);
  await expect('delete old', 1, renamed);
});

test('records that the source has purged do not count as missed while the offsets are still being copied', async (context) => {
  const { from, to, start } = await withApplication(context);
  await start({ topics: 'words' }, 1);
  await setConfigs(to, 'mirror', 'old', { groups: 'none' });
  await deleteRecords(from, [{ topic: 'words', partition: 0, beforeOffset: 3 }]);
  const earliest = [{ topic: 'words', partition: 0, at: 'earliest' as const }];
  await retryUntil('the deletion', async () => (await listOffsets(to, earliest))[0]?.offset === 3);
  const deleted = async () => (await describeGroupLag(to, 'count'))?.deletedRecords;
  assert.equal(await deleted(), 0);
  await promote(to, 'words', 'finishing');
  await retryUntil('the warning', async () => (await deleted()) === 2);
});
