/** Tests the controller's rules for mirrors: their records, the states of a promotion, and the migration from configs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName, mirrorActions, type MirrorAction } from '@jackdaw/protocol';
import { configResourceTypes, describedOverrides, MetadataImage } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const { topic, mirror } = configResourceTypes;
const copyConfigs = { 'mirror.name': 'old', 'mirror.source.topic': 'there', 'mirror.source.topic.id': 'id' };
type Results = { errorCode: number }[];

function alter(cluster: TestController, resourceType: number, resourceName: string, changes: Record<string, string | null>) {
  const configs = Object.entries(changes).map(([name, value]) => ({ name, value, configOperation: value === null ? 1 : 0 }));
  const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
  const { response } = cluster.handle(ApiKey.IncrementalAlterConfigs, request);
  return errorName((response as { responses: Results }).responses[0]!.errorCode);
}

function act(cluster: TestController, action: MirrorAction, fields: { promotionId?: number; copiedEndOffsets?: number[] } = {}) {
  const { promotionId } = cluster.image.mirrors.topics.get('orders')!;
  const topics = [{ name: 'orders', promotionId, copiedEndOffsets: [5, 6], ...fields }];
  const { response } = cluster.handle(ApiKey.AlterMirrorTopics, {
    mirror: 'old',
    action: mirrorActions[action],
    topics,
    accepted: [],
  });
  const { errorCode } = (response as { results: Results }).results[0]!;
  return errorCode === 0 ? stateOf(cluster) : errorName(errorCode);
}

const stateOf = (cluster: TestController) => cluster.committed.mirrors.topics.get('orders')?.state;
const reloaded = (image: MetadataImage) => MetadataImage.fromRecords(image.toRecords(), { index: 1, term: 1 });
const mirrorRecordTypes = (image: MetadataImage) => image.toRecords().flatMap(({ type }) => (/mirror/i.test(type) ? [type] : []));

function withMirror(): TestController {
  const cluster = TestController.withBrokers([1]);
  assert.equal(alter(cluster, mirror, 'old', { 'bootstrap.servers': 'kafka:9092' }), 'NONE');
  cluster.createTopic('orders', [[1], [1]], Object.entries({ ...copyConfigs, 'retention.ms': '5' }));
  return cluster;
}

test('mirrors are stored in their own records, and still described as configs', () => {
  const { committed } = withMirror();
  assert.deepEqual(mirrorRecordTypes(committed), ['mirror', 'mirrorTopic']);
  assert.deepEqual(Object.fromEntries(committed.overridesOf(topic, 'orders')), { 'retention.ms': '5' });
  assert.equal(committed.overridesOf(mirror, 'old').size, 0);
  for (const image of [committed, reloaded(committed), committed.clone()]) {
    assert.deepEqual(Object.fromEntries(describedOverrides(image, topic, 'orders')), { ...copyConfigs, 'retention.ms': '5' });
    assert.deepEqual(Object.fromEntries(describedOverrides(image, mirror, 'old')), { 'bootstrap.servers': 'kafka:9092' });
  }
});

test('a promotion in progress that is stored as configs is migrated when the level is raised', () => {
  const cluster = TestController.withBrokers([1]);
  cluster.useLevel(2);
  cluster.createTopic('orders', [[1], [1]], [['retention.ms', '5']]);
  const store = (resourceType: number, resourceName: string, configs: Record<string, string>) => {
    for (const [name, value] of Object.entries(configs))
      cluster.committed.replay({ type: 'config', resourceType, resourceName, name, value });
  };
  store(mirror, 'old', { 'bootstrap.servers': 'kafka:9092' });
  store(topic, 'orders', { ...copyConfigs, 'mirror.topic.state': 'finishing' });
  assert.deepEqual(mirrorRecordTypes(cluster.committed), []);
  const before = [...reloaded(cluster.committed).mirrors.toRecords()];
  assert.equal(stateOf(cluster), 'finishing');

  cluster.useLevel(7);
  assert.deepEqual([...reloaded(cluster.committed).mirrors.toRecords()], before);
  assert.deepEqual(Object.fromEntries(cluster.committed.overridesOf(topic, 'orders')), { 'retention.ms': '5' });
  assert.equal(cluster.committed.overridesOf(mirror, 'old').size, 0);
  assert.equal(act(cluster, 'complete'), 'promoted');
});

test('M2: a config change can neither end a copy nor turn a topic into one', () => {
  const cluster = withMirror();
  const removal = {
    'mirror.name': null,
    'mirror.source.topic': null,
    'mirror.source.topic.id': null,
    'mirror.topic.state': null,
  };
  for (const changes of [removal, { 'mirror.name': null }, { 'mirror.source.topic': 'other' }]) {
    assert.equal(alter(cluster, topic, 'orders', changes), 'INVALID_CONFIG');
  }
  const resources = [{ resourceType: topic, resourceName: 'orders', configs: [{ name: 'retention.ms', value: '6' }] }];
  assert.deepEqual(cluster.handle(ApiKey.AlterConfigs, { resources, validateOnly: false }).records, []);
  cluster.createTopic('plain', [[1]]);
  assert.equal(alter(cluster, topic, 'plain', copyConfigs), 'INVALID_CONFIG');

  assert.equal(alter(cluster, topic, 'orders', { 'mirror.topic.state': 'promoting' }), 'NONE');
  assert.equal(alter(cluster, topic, 'orders', { 'mirror.topic.state': 'mirroring' }), 'INVALID_REQUEST');
  assert.equal(alter(cluster, topic, 'orders', removal), 'INVALID_CONFIG');
});

test('a promotion can be cancelled until a broker finishes it, and a broker cannot act on an earlier attempt', () => {
  const cluster = withMirror();
  assert.deepEqual([act(cluster, 'finish'), act(cluster, 'complete')], ['INVALID_REQUEST', 'INVALID_REQUEST']);
  assert.equal(act(cluster, 'promote'), 'draining');
  const { promotionId } = cluster.image.mirrors.topics.get('orders')!;
  assert.equal(act(cluster, 'complete'), 'INVALID_REQUEST');
  assert.deepEqual([act(cluster, 'cancel'), act(cluster, 'finish')], ['mirroring', 'INVALID_REQUEST']);
  assert.equal(act(cluster, 'promote'), 'draining');
  assert.equal(act(cluster, 'finish', { promotionId }), 'INVALID_REQUEST');
  assert.deepEqual([act(cluster, 'finish'), act(cluster, 'cancel')], ['finishing', 'INVALID_REQUEST']);
  assert.equal(act(cluster, 'complete', { copiedEndOffsets: [5] }), 'INVALID_REQUEST');
  assert.deepEqual([act(cluster, 'complete'), act(cluster, 'promoteNow')], ['promoted', 'promoted']);
  assert.deepEqual(reloaded(cluster.committed).mirrors.topics.get('orders')?.copiedEndOffsets, [5, 6]);
  assert.equal(describedOverrides(cluster.committed, topic, 'orders').has('mirror.name'), false);
});

test('a mirror can be deleted once its topics are promoted, and then forgets them', () => {
  const cluster = withMirror();
  assert.equal(alter(cluster, mirror, 'old', { 'bootstrap.servers': null }), 'INVALID_REQUEST');
  assert.deepEqual([act(cluster, 'promoteNow'), act(cluster, 'complete')], ['promoting', 'promoted']);
  assert.equal(alter(cluster, mirror, 'old', { 'bootstrap.servers': null }), 'NONE');
  assert.deepEqual(mirrorRecordTypes(cluster.committed), []);
});

test('a copied ACL belongs to its mirror across a snapshot, until that mirror is deleted', () => {
  const cluster = TestController.withBrokers([1]);
  const create = () => alter(cluster, mirror, 'old', { 'bootstrap.servers': 'kafka:9092' });
  const owners = (image: MetadataImage) => Array.from(image.access.acls.keys(), (id) => image.access.mirrorOfAcl(id));
  create();
  const acl = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3, host: '*', operation: 3, permissionType: 3 };
  cluster.handle(ApiKey.CreateAcls, { creations: [{ ...acl, principal: 'User:copied' }], mirror: 'old' });
  cluster.handle(ApiKey.CreateAcls, { creations: [{ ...acl, principal: 'User:local' }] });
  assert.deepEqual(owners(reloaded(cluster.committed)), ['old', null]);
  alter(cluster, mirror, 'old', { 'bootstrap.servers': null });
  create();
  assert.deepEqual(owners(cluster.committed), [null, null]);
});

test('accepted obstacles last until the promotion is cancelled or complete', () => {
  const cluster = withMirror();
  const promote = (accepted: string[]) => {
    const topics = [{ name: 'orders', promotionId: -1, copiedEndOffsets: [] }];
    cluster.handle(ApiKey.AlterMirrorTopics, { mirror: 'old', action: mirrorActions.promote, topics, accepted });
    return reloaded(cluster.committed).mirrors.topics.get('orders')?.accepted;
  };
  assert.deepEqual(promote(['hidden']), ['hidden']);
  assert.deepEqual(promote(['transaction']), ['hidden', 'transaction']);
  act(cluster, 'cancel');
  assert.deepEqual(promote([]), []);
});
