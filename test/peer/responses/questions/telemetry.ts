/** Test requests for client telemetry: the configs of subscriptions, and the requests of several client instances in order. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeCodecs } from '@jackdaw/broker';
import {
  alterConfigsRequest,
  codecGzip,
  codecLz4,
  codecSnappy,
  codecZstd,
  describeConfigsRequest,
  getTelemetrySubscriptionsRequest,
  incrementalAlterConfigsRequest,
  listConfigResourcesRequest,
  metadataTopicUuid,
  pushTelemetryRequest,
  uuidOf,
  zeroUuid,
  type GetTelemetrySubscriptionsResponse,
  type PushTelemetryRequest,
} from '@jackdaw/protocol';
import { metricsData, producerMetrics } from '../../../telemetry/payloads.ts';
import { question, type Question } from '../question.ts';
import type { Side } from '../side.ts';

const resourceType = 16;
const payload = metricsData(producerMetrics(1, 0, 0));
const tooLarge = new Uint8Array(1_048_577);
/** This instance alone matches a subscription with an interval above Kafka's default. */
const rareId = 'rareRareRareRareRareRA';

function changed(resourceName: string, values: Readonly<Record<string, string>>, validateOnly = true) {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
  return { resources: [{ resourceType, resourceName, configs }], validateOnly };
}

/** Creates the subscriptions, without which Jackdaw does not advertise the APIs. Resolves once brokers 1 and 2 apply them. */
export async function prepareTelemetry(side: Side): Promise<void> {
  const subscriptions = {
    rare: { metrics: '*', 'interval.ms': '600000', match: `client_instance_id=${rareId}` },
    other: { metrics: 'other', 'interval.ms': '100', match: 'client_id=answer' },
    shorter: { metrics: 'org.', 'interval.ms': '200000', match: 'client_instance_id=A.*' },
    usual: { metrics: 'org.', 'interval.ms': '100000', match: String.raw`client_instance_id=A.*,client_id=ans\w+` },
  };
  for (const [name, values] of Object.entries(subscriptions)) {
    await side.request(1, { request: incrementalAlterConfigsRequest, version: 1, body: changed(name, values, false) });
  }
  for (const brokerId of [1, 2]) {
    for (let attempt = 0; ; attempt++) {
      const request = { request: getTelemetrySubscriptionsRequest, version: 0, body: { clientInstanceId: newId() } };
      if (((await side.request(brokerId, request)) as GetTelemetrySubscriptionsResponse).pushIntervalMs === 100_000) break;
      if (attempt === 300) throw new Error(`${side.title} has not applied the client metrics subscriptions`);
      await sleep(100);
    }
  }
}

/** Returns an id that begins with A. */
function newId(): string {
  return uuidOf(randomBytes(16).fill(0, 0, 1));
}

const subscriptionIds = new Map<string, number>();
const without = ['clientInstanceId', 'subscriptionId'];

/** Returns the questions of one client instance, which has a different id in each cluster. */
function instance(name: string) {
  const ids = new Map<Side, string>();
  const idOn = (side: Side): string => ids.get(side) ?? (ids.set(side, newId()).get(side) as string);
  const remember = (response: unknown): boolean => {
    const { clientInstanceId, subscriptionId } = response as GetTelemetrySubscriptionsResponse;
    subscriptionIds.set(clientInstanceId, subscriptionId);
    return true;
  };
  const get = (label: string): Question =>
    question(getTelemetrySubscriptionsRequest, [`${name}: ${label}`, (side) => ({ clientInstanceId: idOn(side) })], {
      until: remember,
      without,
    });
  const push = (label: string, fields: Partial<PushTelemetryRequest> = {}, to = 1): Question => {
    const body = (side: Side): PushTelemetryRequest => ({
      clientInstanceId: idOn(side),
      subscriptionId: subscriptionIds.get(idOn(side)) ?? 0,
      terminating: false,
      compressionType: 0,
      metrics: payload,
      ...fields,
    });
    return question(pushTelemetryRequest, [`${name}: ${label}`, body], { to });
  };
  return { get, push };
}

function firstPush(name: string, fields: Partial<PushTelemetryRequest>): Question[] {
  const { get, push } = instance(name);
  return [get('subscribes'), push('pushes', fields), get('subscribes again')];
}

const triedConfigs: readonly (readonly [name: string, value: string])[] = [
  ...['99', '100', '3600000', '3600001', 'x', '', '2147483648'].map((value) => ['interval.ms', value] as const),
  ...['', '*', 'a,b', 'a,a', 'a,,b'].map((value) => ['metrics', value] as const),
  ...['', 'client_id', 'client_id=', 'client_id=a=b', 'user=a', ' client_id = a ', 'client_id=(a', 'client_id=a{1,2}'].map(
    (value) => ['match', value] as const,
  ),
  ['match', 'client_id=a,client_id=b'],
  ['match', 'client_id=(?!a).*'],
  ['unknown', '1'],
];
const described = (resourceName: string) => ({
  resources: [{ resourceType, resourceName, configurationKeys: null }],
  includeSynonyms: true,
});
const [steady, moving] = [instance('steady'), instance('moving')];

export const telemetryQuestions: readonly Question[] = [
  ...triedConfigs.map(([name, value]) =>
    question(incrementalAlterConfigsRequest, [`a subscription with ${name} ${value}`, changed('new', { [name]: value })]),
  ),
  question(incrementalAlterConfigsRequest, ['a subscription without a name', changed('', { metrics: '*' })]),
  question(alterConfigsRequest, ['a subscription with an invalid pattern', changed('new', { match: 'client_id=(a' })]),
  question(describeConfigsRequest, ['a subscription', described('usual')]),
  question(describeConfigsRequest, ['an unknown subscription', described('nosuch')]),
  question(listConfigResourcesRequest, ['subscriptions', { resourceTypes: [resourceType] }], { versions: [1, 99] }),
  question(getTelemetrySubscriptionsRequest, ['no subscription matches', { clientInstanceId: 'noneNoneNoneNoneNoneNA' }], {
    without: ['subscriptionId'],
  }),
  question(getTelemetrySubscriptionsRequest, ['an interval above the default', { clientInstanceId: rareId }], { without }),
  steady.get('subscribes'),
  steady.get('subscribes too early'),
  steady.push('pushes'),
  steady.push('pushes too early'),
  steady.push('the zero id', { clientInstanceId: zeroUuid }),
  steady.push('a reserved id', { clientInstanceId: metadataTopicUuid }),
  steady.push('terminates', { terminating: true }),
  steady.push('terminates again', { terminating: true }),
  moving.get('subscribes'),
  moving.push('pushes to another broker', {}, 2),
  ...([codecGzip, codecSnappy, codecLz4, codecZstd] as const).flatMap((codec) =>
    firstPush(`codec ${codec}`, { compressionType: codec, metrics: nodeCodecs.compress(codec, payload) }),
  ),
  ...firstPush('a wrong subscription id', { subscriptionId: 1 }),
  ...firstPush('an unknown codec', { compressionType: 5 }),
  ...firstPush('no metrics', { compressionType: codecZstd, metrics: new Uint8Array(0) }),
  ...firstPush('too large', { metrics: tooLarge }),
  ...firstPush('too large when decompressed', { compressionType: codecGzip, metrics: nodeCodecs.compress(codecGzip, tooLarge) }),
  ...firstPush('corrupt gzip', { compressionType: codecGzip }),
  ...firstPush('corrupt Protobuf', { metrics: payload.subarray(0, -1) }),
];
