/** Tests which topics the controller marks as parts of a queue. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, deadLetterTopicKey, dedupWindowKey, errorName, queueRoleKey } from '@jackdaw/protocol';
import { configResourceTypes, queueKindIn } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const { topic: topicType, group: groupType } = configResourceTypes;

function newCluster() {
  const controller = TestController.withBrokers([1]);
  const send = (apiKey: number, resourceType: number, resourceName: string, changes: Record<string, string | null>) => {
    const configs = Object.entries(changes).map(([name, value]) => ({ name, value, configOperation: value === null ? 1 : 0 }));
    const { response } = controller.handle(apiKey, { resources: [{ resourceType, resourceName, configs }], validateOnly: false });
    return errorName((response as { responses: { errorCode: number }[] }).responses[0]?.errorCode ?? -1);
  };
  const alter = send.bind(null, ApiKey.IncrementalAlterConfigs);
  return {
    controller,
    alter,
    replace: send.bind(null, ApiKey.AlterConfigs),
    /** Creates the topics, and gives the group `queue` the dead-letter topic that a queue has. */
    create: (queue: string, topics: Record<string, [string, string][]>) => {
      assert.equal(alter(groupType, queue, { [deadLetterTopicKey]: `dlq.${queue}` }), 'NONE');
      for (const [name, configs] of Object.entries(topics)) controller.createTopic(name, [[1]], configs);
    },
    rolesOf: (...topics: string[]) => topics.map((name) => controller.committed.overridesOf(topicType, name).get(queueRoleKey)),
    kindOf: (name: string) => queueKindIn(controller.committed, name),
  };
}

const mail = { 'dlq.mail': [], 'dlq.mail.redrive': [], 'mail.schedule': [], mail: [] };
const mailRoles = ['dead-letters', 'redrive-log', 'schedule', 'jobs'];

test('the controller marks the topics whose unfinished jobs retention has kept, and no others', () => {
  const { controller, create, rolesOf, kindOf } = newCluster();
  create('mail', mail);
  create('hooks', { hooks: [[dedupWindowKey, '0']] });
  create('orders', { orders: [], 'dlq.orders': [] });
  controller.createTopic('events', [[1]], [[dedupWindowKey, '1000']]);
  controller.tick();
  assert.deepEqual(rolesOf(...Object.keys(mail)), mailRoles);
  assert.deepEqual(rolesOf('hooks', 'orders', 'dlq.orders', 'events'), ['jobs', undefined, undefined, undefined]);
  assert.deepEqual(['mail', 'hooks', 'orders', 'events'].map(kindOf), ['queue', 'queue', 'lookalike', 'none']);
});

test('a new controller adds the marks that its predecessor or an earlier release did not commit', () => {
  const { controller, create, rolesOf } = newCluster();
  create('mail', mail);
  for (const resourceName of Object.keys(mail))
    controller.committed.replay({ type: 'config', resourceType: topicType, resourceName, name: queueRoleKey, value: null });
  assert.deepEqual(rolesOf('mail'), [undefined]);
  controller.failOver();
  controller.tick();
  assert.deepEqual(rolesOf(...Object.keys(mail)), mailRoles);
});

test('a queue stays one with another dead-letter topic and after an AlterConfigs, until its mark is deleted', () => {
  const { controller, create, alter, replace, rolesOf, kindOf } = newCluster();
  create('mail', mail);
  assert.deepEqual(rolesOf(...Object.keys(mail)), mailRoles);
  controller.principal = 'User:alice';
  assert.equal(alter(groupType, 'mail', { [deadLetterTopicKey]: 'dlq.all' }), 'NONE');
  assert.equal(replace(topicType, 'mail', { 'jackdaw.protected': 'true' }), 'NONE');
  assert.equal(alter(topicType, 'mail', { [queueRoleKey]: null }), 'POLICY_VIOLATION');
  assert.equal(kindOf('mail'), 'queue');
  assert.equal(alter(topicType, 'mail', { 'jackdaw.protected': 'false' }), 'NONE');
  assert.equal(alter(topicType, 'mail', { [queueRoleKey]: 'job' }), 'INVALID_CONFIG');
  assert.equal(alter(topicType, 'mail', { [queueRoleKey]: null }), 'NONE');
  assert.equal(kindOf('mail'), 'none');
});
