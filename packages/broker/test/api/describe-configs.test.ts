/** Tests that DescribeConfigs responses stay bounded for resources that have no configuration. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits, ManualClock } from '@jackdaw/base';
import { configResourceTypes, ConfigView, MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type DescribeConfigsResponseDraft } from '@jackdaw/protocol';
import { describeConfigsHandler } from '../../src/api/32-describe-configs.ts';
import type { RequestContext } from '../../src/api/dispatch/handler.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';

function brokerWith(image: unknown): BrokerServices {
  const config = { view: new ConfigView(new Map()) };
  return {
    nodeId: 1,
    image: () => image,
    config,
    limits: new Limits({ clock: new ManualClock() }),
    clock: new ManualClock(),
    scheduler: { defer: setImmediate },
  } as unknown as BrokerServices;
}

function describe(resources: readonly { resourceType: number; resourceName: string }[]): Promise<DescribeConfigsResponseDraft> {
  const image = new MetadataImage();
  const broker = brokerWith(image);
  const body = {
    resources: resources.map((resource) => ({ ...resource, configurationKeys: null })),
    includeSynonyms: true,
    includeDocumentation: true,
  };
  return describeConfigsHandler.handle(broker, body, {
    version: 4,
    connection: {},
  } as RequestContext) as Promise<DescribeConfigsResponseDraft>;
}

test('F3: any number of unconfigured groups share one list of entries', async () => {
  const groups = Array.from({ length: 5_000 }, (_, i) => ({ resourceType: configResourceTypes.group, resourceName: `g${i}` }));
  const { results } = await describe(groups);
  assert.ok(results.every(({ errorCode, configs }) => errorCode === ErrorCode.NONE && configs.length > 0));
  assert.equal(new Set(results.map(({ configs }) => configs)).size, 1);
});

test('F3: error messages do not repeat a long resource name for every resource', async () => {
  const long = 'x'.repeat(30_000);
  const resources = Array.from({ length: 100 }, (_, i) => ({ resourceType: 77, resourceName: i === 0 ? long : 'y' }));
  for (const { errorCode, errorMessage } of (await describe(resources)).results) {
    assert.equal(errorCode, ErrorCode.INVALID_REQUEST);
    assert.ok((errorMessage ?? '').length < 1_000);
  }
});

test('topics without overrides share the defaults, and a topic with overrides gets its own values', async () => {
  const own = new Map([['retention.ms', '1000']]);
  const image = {
    mirrors: new MetadataImage().mirrors,
    topicByName: () => ({ partitions: new Map() }),
    overridesOf: (_type: number, name: string) => (name === 'own' ? own : new Map()),
  };
  const broker = brokerWith(image);
  const resourceOf = (resourceName: string, configurationKeys: string[] | null = null) => ({
    resourceType: configResourceTypes.topic,
    resourceName,
    configurationKeys,
  });
  const body = {
    resources: [resourceOf('a'), resourceOf('own'), resourceOf('b'), resourceOf('c', ['retention.ms'])],
    includeSynonyms: false,
    includeDocumentation: false,
  };
  const context = { version: 4, connection: {} } as RequestContext;
  const { results } = (await describeConfigsHandler.handle(broker, body, context)) as DescribeConfigsResponseDraft;
  const retention = results.map(({ configs }) => configs.find(({ name }) => name === 'retention.ms')?.value);
  assert.deepEqual(retention, ['604800000', '1000', '604800000', '604800000']);
  assert.deepEqual(results[2]?.configs, results[0]?.configs);
  assert.equal(results[3]?.configs.length, 1);
});
