/** Rows of the privilege table about records that the broker writes for a client: schedules, retries and dead letters. */
import assert from 'node:assert/strict';
import {
  alterConfigs,
  alterScheduledRecords,
  alterShareOffsets,
  apis,
  createQueue,
  deleteQueue,
  deleteTopics,
  describeShareBacklog,
  JobAdmin,
  listScheduledRecords,
  listTopics,
  parseQueueOptions,
  ShareConsumer,
} from '@jackdaw/client';
import { errorName } from '@jackdaw/protocol';
import { allow, type Configs, type Rows, type Tenants, type User } from './tenants.ts';

const takesDeadLetters = { 'errors.deadletterqueue.group.enable': 'true' };
const topicDenied = /TOPIC_AUTHORIZATION_FAILED|is not authorized to write/;
const later = (target: string): Configs => ({ 'deliver-after': '1h', 'deliver-to': target });

async function create({ settle }: Tenants, user: User, topics: Readonly<Record<string, Configs>>): Promise<void> {
  for (const [name, configs] of Object.entries(topics)) assert.equal(await user.createTopic(name, configs), 'NONE', name);
  await settle();
}

async function deliverNow({ kafka }: User, topic: string): Promise<void> {
  const records = await listScheduledRecords(kafka, { topic, limit: 10 });
  assert.equal(records.length, 1);
  for (const { error } of await alterScheduledRecords(kafka, { action: 'deliver', topic, records }))
    assert.equal(error, undefined);
}

function logged({ cluster }: Tenants, text: string): Promise<void> {
  return cluster.waitFor(text, () => Promise.resolve(cluster.logs().includes(text)));
}

export const deliveryRows: Rows = {
  'Deliver a scheduled record to its `deliver-to` topic': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    const schedule = { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.red.later' };
    await create(tenants, blue, { 'blue.inbox': {} });
    await create(tenants, red, { 'red.later': schedule, 'dlq.red.later': takesDeadLetters });
    await assert.rejects(red.produce('red.later', 'denied', later('blue.inbox')), topicDenied);
    const write = allow('red', 'WRITE', 'TOPIC:blue.inbox');
    await grant(write);
    await red.produce('red.later', 'allowed', { ...later('blue.inbox'), 'deliver-after': '1' });
    await cluster.messages('blue.inbox', { count: 1 });
    await red.produce('red.later', 'revoked', later('blue.inbox'));
    await revoke(write);
    await deliverNow(tenants.admin, 'red.later');
    assert.deepEqual(await cluster.values('dlq.red.later', { count: 1 }), ['revoked']);
    assert.deepEqual(await cluster.values('blue.inbox'), ['allowed']);

    // Without WRITE on the dead-letter topic either, the record waits for its target.
    await create(tenants, blue, { 'dlq.blue.later': takesDeadLetters });
    await create(tenants, red, { 'red.kept': { ...schedule, 'jackdaw.schedule.dead.letter.topic': 'dlq.blue.later' } });
    await grant(write);
    await red.produce('red.kept', 'restored', later('blue.inbox'));
    await revoke(write);
    await deliverNow(tenants.admin, 'red.kept');
    await logged(tenants, 'cannot write to the dead-letter topic dlq.blue.later');
    await grant(write);
    assert.deepEqual(await cluster.values('blue.inbox', { count: 2 }), ['allowed', 'restored']);
  },

  'Send a record back to `jackdaw.retry.to`': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    await create(tenants, blue, { 'blue.jobs': {} });
    await create(tenants, red, { 'red.jobs.retry': { 'jackdaw.retry.to': 'blue.jobs', 'jackdaw.retry.delays': '1h' } });
    await assert.rejects(red.produce('red.jobs.retry', 'denied'), topicDenied);
    const write = allow('red', 'WRITE', 'TOPIC:blue.jobs');
    await grant(write);
    await red.produce('red.jobs.retry', 'revoked');
    await revoke(write);
    await deliverNow(red, 'red.jobs.retry');
    await logged(tenants, 'cannot deliver to blue.jobs: User:red is not authorized to write to it');
    assert.deepEqual(await cluster.values('blue.jobs'), []);
  },

  'Write a dead letter of a retry or schedule topic': async (tenants) => {
    const { red, blue, cluster, grant } = tenants;
    const retry = {
      'jackdaw.retry.to': 'red.gone',
      'jackdaw.retry.delays': '1h',
      'jackdaw.retry.dead.letter.topic': 'dlq.blue.pay',
    };
    await create(tenants, blue, { 'dlq.blue.pay': takesDeadLetters });
    await create(tenants, red, { 'red.gone': {}, 'red.pay.retry': retry });
    await assert.rejects(red.produce('red.pay.retry', 'denied', { 'retry-attempt': '9' }), topicDenied);
    // A record is also dead-lettered if its target is deleted after it was accepted.
    await red.produce('red.pay.retry', 'undeliverable', {
      '__dlq.errors.topic': 'blue.pay',
      '__dlq.errors.group': 'blue.g',
      own: 'x',
    });
    await deleteTopics(red.kafka, ['red.gone']);
    await tenants.settle();
    await deliverNow(red, 'red.pay.retry');
    await logged(tenants, 'denied: User:red from 127.0.0.1: WRITE on TOPIC dlq.blue.pay');
    await cluster.waitFor('the dead letter waits', async () => {
      const [waiting] = await listScheduledRecords(red.kafka, { topic: 'red.pay.retry', limit: 1 });
      return waiting?.stuckReason?.includes('cannot write to the dead-letter topic') === true;
    });
    // A denied writer does not block the dead letters of other writers.
    await grant(allow('blue', 'WRITE', 'TOPIC:red.pay.retry'));
    await blue.produce('red.pay.retry', 'of blue', { 'retry-attempt': '9' });
    assert.deepEqual(await cluster.values('dlq.blue.pay', { count: 1 }), ['of blue']);
    await grant(allow('red', 'WRITE', 'TOPIC:dlq.blue.pay'));
    const [, letter] = await cluster.messages('dlq.blue.pay', { count: 2 });
    const valuesOf = (name: string): string[] =>
      (letter?.headers ?? []).filter(({ key }) => key === name).map(({ value }) => Buffer.from(value ?? []).toString());
    assert.deepEqual(['__dlq.errors.topic', '__dlq.errors.group', 'own'].map(valuesOf), [['red.pay.retry'], [], ['x']]);
  },

  'List, deliver or drop waiting records': async (tenants) => {
    const { red, blue } = tenants;
    await create(tenants, blue, { 'blue.target': {}, 'blue.later': { 'jackdaw.schedule.enable': 'true' } });
    await blue.produce('blue.later', 'waiting', later('blue.target'));
    const params = { topic: 'blue.later', limit: 10 };
    const records = await listScheduledRecords(blue.kafka, params);
    await assert.rejects(listScheduledRecords(red.kafka, params), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
    await tenants.grant(allow('red', 'DESCRIBE', 'TOPIC:blue.later'));
    for (const action of ['deliver', 'drop']) {
      const error = await red.console.errorOf('POST', '/topics/blue.later/waiting', { action, ...records[0] });
      assert.equal(error, '403 TOPIC_AUTHORIZATION_FAILED');
    }
    assert.deepEqual(await listScheduledRecords(red.kafka, params), records);
  },

  'Write a dead letter of a share group': async (tenants) => {
    const { red, blue, cluster } = tenants;
    await create(tenants, blue, { 'dlq.blue.open': takesDeadLetters, 'dlq.blue.closed': {} });
    await create(tenants, red, { 'red.queue': {} });
    const group = { type: 'group', name: 'red.workers' } as const;
    const topicKey = 'errors.deadletterqueue.topic.name';
    assert.equal(
      await red.alter({ type: 'group', name: 'blue.workers' }, { [topicKey]: 'dlq.red.x' }),
      'GROUP_AUTHORIZATION_FAILED',
    );
    for (const topic of ['dlq.blue.open', ' dlq.blue.open'])
      assert.equal(await red.alter(group, { [topicKey]: topic }), 'TOPIC_AUTHORIZATION_FAILED');
    await tenants.grant(allow('red', 'WRITE', 'TOPIC:dlq.blue.open'));
    await tenants.grant(allow('red', 'WRITE', 'TOPIC:dlq.blue.closed'));
    assert.equal(await red.alter(group, { 'share.auto.offset.reset': 'earliest', [topicKey]: 'dlq.blue.closed' }), 'NONE');
    await tenants.settle();
    await red.produce('red.queue', 'job', { '__dlq.errors.group': 'blue.workers' });
    const worker = new ShareConsumer(red.kafka, { groupId: group.name, topics: ['red.queue'] });
    await cluster.waitFor('the job is rejected', async () => {
      const records = await worker.poll(200);
      await worker.acknowledge(records, 'reject');
      return records.length > 0;
    });
    await worker.close();
    await logged(tenants, 'does not have errors.deadletterqueue.group.enable=true');
    assert.equal(await red.alter(group, { [topicKey]: 'dlq.blue.open' }), 'NONE');
    const [letter] = await cluster.messages('dlq.blue.open', { count: 1 });
    const groups = letter?.headers.filter(({ key }) => key === '__dlq.errors.group');
    assert.deepEqual(
      groups?.map(({ value }) => Buffer.from(value ?? []).toString()),
      ['red.workers'],
    );
    assert.deepEqual(await cluster.values('dlq.blue.closed'), []);
  },

  'Count the jobs of a share group': async (tenants) => {
    const { red, blue } = tenants;
    await create(tenants, blue, { 'blue.counted': {} });
    const countAs = async ({ kafka }: User, groupId: string) => {
      const topics = [{ name: 'blue.counted', partitions: [0] }];
      const body = await kafka.callNode(await blue.kafka.leaderOf('blue.counted', 0), apis.describeShareBacklog, {
        groupId,
        topics,
      });
      return errorName(body.topics[0]?.partitions[0]?.errorCode ?? body.errorCode);
    };
    assert.equal(await countAs(red, 'blue.counters'), 'GROUP_AUTHORIZATION_FAILED');
    assert.equal(await countAs(red, 'red.counters'), 'TOPIC_AUTHORIZATION_FAILED');
    const [denied] = await describeShareBacklog(blue.kafka, 'red.counters', [{ topic: 'blue.counted', partition: 0 }]);
    assert.equal(denied?.lag, null);
    // The leader may still be opening the new topic's log.
    await tenants.cluster.waitFor('a leader', async () => (await countAs(blue, 'blue.counters')) !== 'NOT_LEADER_OR_FOLLOWER');
    assert.equal(await countAs(blue, 'blue.counters'), 'NONE');
  },

  'Look up, retry or remove a job': async (tenants) => {
    const { red, blue, admin, grant } = tenants;
    await createQueue(admin.kafka, 'blue.mail', parseQueueOptions({ partitions: 1 }));
    await tenants.settle();
    await blue.produce('blue.mail', 'secret', { 'job-id': 'a' });
    const jobs = new JobAdmin(red.kafka, 'blue.mail', { send: () => assert.fail() });
    const record = { topic: 'blue.mail', partition: 0, offset: 0 };
    const path = '/queues/blue.mail/jobs';
    assert.deepEqual(await red.console.get('/queues?search=blue'), { total: 0, items: [] });
    await grant(allow('red', 'DESCRIBE', 'TOPIC:blue.mail'));
    await assert.rejects(jobs.find('a'), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    await grant(allow('red', 'DESCRIBE', 'GROUP:blue.mail'));
    await assert.rejects(jobs.alterAt('retry', record), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
    assert.equal(await red.console.errorOf('GET', `${path}?id=a`), '403 TOPIC_AUTHORIZATION_FAILED');
    await grant(allow('red', 'READ', 'TOPIC:blue.mail'));
    assert.equal((await red.console.get<{ jobs: { value: string }[] }>(`${path}?id=a`)).jobs[0]?.value, 'secret');
    // This job could be in one of the queue's other topics, which red may not read.
    assert.equal(await red.console.errorOf('GET', `${path}?id=b`), '403 TOPIC_AUTHORIZATION_FAILED');
    await assert.rejects(jobs.alterAt('remove', record), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    await assert.rejects(jobs.purge(), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    await grant(allow('red', 'READ', 'GROUP:blue.mail'));
    assert.equal(await jobs.alterAt('remove', record), true);
    assert.deepEqual(await red.console.get('/queues/blue.mail/settings'), { delivery: null, storage: null });
    assert.equal(await red.console.errorOf('POST', '/queues/blue.mail/add', { value: '1' }), '403 TOPIC_AUTHORIZATION_FAILED');
    // The brokers enforce the protection of topics whose configs red may not describe.
    await grant(allow('red', 'DESCRIBE_CONFIGS', 'GROUP:blue.mail'));
    await grant(allow('red', 'DELETE', 'TOPIC:dlq.blue.mail'), allow('red', 'DELETE', 'TOPIC:blue.mail.schedule'));
    for (const name of ['dlq.blue.mail', 'blue.mail.schedule']) {
      await alterConfigs(admin.kafka, { type: 'topic', name }, [{ key: 'jackdaw.protected', value: 'true', operation: 'set' }]);
      await tenants.settle();
      await assert.rejects(jobs.purge({ dead: name.startsWith('dlq.'), validateOnly: true }), { codeName: 'POLICY_VIOLATION' });
      await assert.rejects(deleteQueue(red.kafka, 'blue.mail'), { codeName: 'POLICY_VIOLATION' });
    }
  },

  'Delete a queue': async ({ red, admin, grant, settle }) => {
    const topics = ['blue.doomed', 'blue.doomed.schedule', 'dlq.blue.doomed', 'dlq.blue.doomed.redrive'];
    const remaining = async () => (await listTopics(admin.kafka)).filter(({ name }) => topics.includes(name)).length;
    const protect = async (name: string, value: string): Promise<void> => {
      await alterConfigs(admin.kafka, { type: 'topic', name }, [{ key: 'jackdaw.protected', value, operation: 'set' }]);
      await settle();
    };
    await createQueue(admin.kafka, 'blue.doomed', parseQueueOptions({ partitions: 1 }));
    await settle();
    await alterShareOffsets(admin.kafka, 'blue.doomed', [{ topic: 'blue.doomed', partition: 0, offset: 0 }]);
    await grant(allow('red', 'ALTER_CONFIGS', 'GROUP:blue.doomed'), allow('red', 'DESCRIBE', 'GROUP:blue.doomed'));
    await protect('dlq.blue.doomed', 'true');
    await grant(allow('red', 'DELETE', 'TOPIC:blue.doomed*'));
    await assert.rejects(deleteQueue(red.kafka, 'blue.doomed'), { message: /^cannot delete topic dlq/, isPartial: false });
    await grant(allow('red', 'DELETE', 'TOPIC:dlq.blue.doomed*'));
    await assert.rejects(deleteQueue(red.kafka, 'blue.doomed'), {
      codeName: 'POLICY_VIOLATION',
      message: /on dlq.blue.doomed\.$/,
    });
    await protect('dlq.blue.doomed', 'false');
    await assert.rejects(deleteQueue(red.kafka, 'blue.doomed'), { message: /^cannot delete group/, isPartial: false });
    assert.equal(await remaining(), 4);
    await grant(allow('red', 'DELETE', 'GROUP:blue.doomed'));
    await deleteQueue(red.kafka, 'blue.doomed');
    assert.equal(await remaining(), 0);
  },

  'Redrive dead letters': async (tenants) => {
    const { red, blue, cluster, grant } = tenants;
    await create(tenants, blue, { 'blue.redriven': {} });
    await create(tenants, red, { 'dlq.red.forged': takesDeadLetters });
    const source = { topic: 'blue.redriven', partition: '0', offset: '0', group: 'red.workers' };
    const headers = Object.fromEntries(Object.entries(source).map(([name, value]) => [`__dlq.errors.${name}`, value]));
    await red.produce('dlq.red.forged', 'job', { ...headers, '__dlq.jackdaw.complete': 'true' });
    const path = '/topics/dlq.red.forged/redrive';
    const sentBy = async (user: User): Promise<number> => (await user.console.send<{ sent: number }>('POST', path, {})).sent;
    assert.equal(await blue.console.errorOf('POST', path, {}), '404 UNKNOWN_TOPIC_OR_PARTITION');
    await grant(allow('red', 'READ', 'TOPIC:blue.redriven'));
    assert.equal(await sentBy(red), 0);
    // Blue may write to the target, but cannot record the redrive.
    await grant(allow('blue', 'READ', 'TOPIC:dlq.red.forged*'));
    assert.equal(await blue.console.errorOf('POST', path, {}), '403 TOPIC_AUTHORIZATION_FAILED');
    assert.deepEqual(await cluster.values('blue.redriven'), []);
    await grant(allow('red', 'WRITE', 'TOPIC:blue.redriven'));
    assert.equal(await sentBy(red), 1);
  },
};
