/**
 * Sets every dynamic config, at every level, to its boundary values, alone and in pairs that depend on each other. A change is
 * rejected with its reason, or else the broker keeps responding, restarts, and accepts the request that undoes it.
 *
 * FUZZ_SEED selects the order of the changes, the combinations with which the broker restarts, and how it is stopped.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined, Prng } from '@jackdaw/base';
import { alterConfigs, describeConfigs, isDynamicConfig, type Cluster, type ConfigResource } from '@jackdaw/client';
import {
  brokerConfigKeys,
  clientMetricsConfigKeys,
  groupConfigKeys,
  mirrorConfigKeys,
  topicConfigKeys,
  type ConfigKey,
} from '@jackdaw/metadata';
import { startCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { HttpClient, plainJson } from '../gateway/http-client.ts';
import { ProbedBroker, seed } from './boundary-probe.ts';
import { boundaryValues, brokerPairs, extremeValues, groupPairs, topicPairs } from './boundary-values.ts';

type Change = Readonly<Record<string, string | null>>;

interface Level {
  readonly resource: ConfigResource;
  readonly keys: readonly ConfigKey[];
  readonly pairs?: readonly (readonly string[])[];
}

const brokerKeys = [...brokerConfigKeys.values()].filter(({ updateMode }) => updateMode !== 'read-only');
const listenerKeys = brokerKeys
  .filter(({ name }) => /^max\.connection(s|\.creation\.rate)$/.test(name))
  .map((key) => ({ ...key, name: `listener.name.plaintext.${key.name}` }));
const defaultPairs = topicPairs
  .map((pair) => pair.flatMap((name) => topicConfigKeys.get(name)?.synonyms[0]?.name ?? []))
  .filter(({ length }) => length === 2);
const topicLevel = { keys: [...topicConfigKeys.values()], pairs: topicPairs };
const groupLevel = { keys: [...groupConfigKeys.values()], pairs: groupPairs };

const levels: readonly Level[] = [
  { resource: { type: 'broker', name: '' }, keys: brokerKeys, pairs: [...brokerPairs, ...defaultPairs] },
  { resource: { type: 'broker', name: '1' }, keys: [...brokerKeys, ...listenerKeys], pairs: [...brokerPairs, ...defaultPairs] },
  { resource: { type: 'topic', name: 'orders' }, ...topicLevel },
  { resource: { type: 'topic', name: 'mail' }, ...topicLevel },
  { resource: { type: 'group', name: 'billing' }, ...groupLevel },
  { resource: { type: 'group', name: 'mail' }, ...groupLevel },
  { resource: { type: 'client-metrics', name: 'all' }, keys: [...clientMetricsConfigKeys.values()] },
  // The mirror's other keys could name a host outside the test.
  {
    resource: { type: 'mirror', name: 'old' },
    keys: [...mirrorConfigKeys.values()].filter(({ type }) => /int|long|boolean/.test(type)),
  },
];

/** While one of these is set, the broker may reject the connections of the workload. */
const limitsConnections = (change: Change): boolean => Object.keys(change).some((name) => name.includes('max.connection'));
/** Protection is meant to block the undoing of other changes. */
const protects = (change: Change): boolean => Object.keys(change).some((name) => name.startsWith('jackdaw.protected'));

/** Each part has a broker of its own, so that a failure takes little time to reproduce. */
const keysPerPart = 50;
const parts = levels.flatMap((level) => {
  const all = changesOf(level);
  const count = Math.ceil(all.length / keysPerPart);
  const { resource } = level;
  return Array.from({ length: count }, (_, part) => ({
    resource,
    title: `${resource.type} ${resource.name || 'default'}, part ${part + 1}`,
    candidates: all.filter((_changes, i) => i % count === part),
  }));
});

for (const [index, { resource, title, candidates }] of parts.entries()) {
  test(`no config stops the broker or blocks its own removal: ${title}`, async (context) => {
    context.diagnostic(`FUZZ_SEED=${seed}`);
    const prng = new Prng(seed + index);
    const broker = await ProbedBroker.start(context, { config: { 'admin.port': 0, 'schema.registry.port': 0 } });
    const { cluster } = broker;
    if (resource.type === 'mirror') {
      const source = await startCluster({ topics: ['events'] });
      context.after(() => source.stop());
      await source.produce('events', ['a']);
      assert.ifError(
        await alter(await cluster.client(), resource, { 'bootstrap.servers': source.bootstrapServers, topics: 'events' }),
      );
      await cluster.waitFor('the mirrored record', async () => (await cluster.values('events')).length === 1);
    }
    const original = await overridesOf(await cluster.client(), resource);
    const undoOf = (change: Change): Change =>
      Object.fromEntries(Object.keys(change).map((name) => [name, original.get(name) ?? null]));

    const tryChange = async (change: Change): Promise<boolean> => {
      const error = await alter(await cluster.client(), resource, change);
      if (error === undefined) return true;
      const what = `${JSON.stringify(change)}: ${error.codeName} ${error.message}`;
      assert.match(error.codeName, /^(INVALID_CONFIG|INVALID_REQUEST|POLICY_VIOLATION)$/, what);
      // The client fills in a short, general text if the broker gives no reason.
      assert.doesNotMatch(error.message, /^(Configuration is invalid|This most likely occurs)/, what);
      return false;
    };
    const undo = async (change: Change): Promise<void> => {
      const send = (one: Change) => broker.withNewClient((client) => alter(client, resource, one));
      let error = await send(undoOf(change));
      // Brokers protect the configs that a queue needs. The remedy that the error gives must work.
      if (error?.codeName === 'POLICY_VIOLATION' && /records of queue .* jackdaw\.protected=false/.test(error.message)) {
        const unprotect = { 'jackdaw.protected': 'false' };
        error = (await send(unprotect)) ?? (await send(undoOf(change))) ?? (await send(undoOf(unprotect)));
      }
      assert.equal(error?.message, undefined, `undoing ${JSON.stringify(change)}`);
    };

    const accepted: Change[][] = [];
    for (const changes of prng.shuffled(candidates)) {
      const kept: Change[] = [];
      for (const change of changes) {
        if (!(await tryChange(change))) continue;
        kept.push(change);
        await broker.exercise(JSON.stringify(change));
        if (resource.type === 'broker') await undoOverHttp(broker, resource.name, change, () => tryChange(change));
        await undo(change);
      }
      await broker.expectServing(JSON.stringify(kept));
      if (kept.length > 0) accepted.push(prng.shuffled(kept));
    }
    context.diagnostic(`${accepted.flat().length} of ${candidates.flat().length} changes were accepted`);
    assert.ok(accepted.length > candidates.length / 4, 'the changes are not all rejected for one reason');

    // A restart is slow, so each one combines a value of many keys.
    for (const isOfConnections of [false, true]) {
      const pending = accepted.filter(([first = {}]) => limitsConnections(first) === isOfConnections && !protects(first));
      while (pending.some(({ length }) => length > 0)) {
        const combined: Record<string, string | null> = {};
        for (const changes of prng.shuffled(pending)) {
          const [change] = changes;
          if (change === undefined || Object.keys(change).some((name) => name in combined)) continue;
          changes.shift();
          if (await tryChange(change)) Object.assign(combined, change);
        }
        const what = `a restart with ${JSON.stringify(combined)}`;
        await broker.exercise(what);
        await broker.restart(prng.chance(0.5) ? 'kill' : 'stop');
        if (!isOfConnections) await broker.exercise(what);
        assert.equal((await ApiClient.of(cluster).request('/metrics')).status, 200, what);
        await undo(combined);
        await broker.expectServing(what);
      }
    }
    await broker.expectJobsToRun();
  });
}

/** Returns the changes for each key, and for each pair of keys. */
function changesOf({ keys, pairs = [] }: Level): Change[][] {
  const valuesOf = (name: string): string[] =>
    extremeValues(
      expectDefined(
        keys.find((key) => key.name === name),
        name,
      ),
    );
  return [
    ...keys.map((key) => boundaryValues(key).map((value) => ({ [key.name]: value }))),
    ...pairs.map(([first = '', second = '']) =>
      valuesOf(first).flatMap((one) => valuesOf(second).map((other) => ({ [first]: one, [second]: other }))),
    ),
  ];
}

async function alter(client: Cluster, resource: ConfigResource, change: Change) {
  const changes = Object.entries(change).map(
    ([key, value]) => ({ key, value, operation: value === null ? 'delete' : 'set' }) as const,
  );
  return (await alterConfigs(client, resource, changes)).error;
}

async function overridesOf(client: Cluster, resource: ConfigResource): Promise<Map<string, string | null>> {
  const [described] = await describeConfigs(client, [resource]);
  return new Map(described?.entries.filter((entry) => isDynamicConfig(resource, entry)).map(({ name, value }) => [name, value]));
}

/** The console and the gateway must each be able to reset a limit that applies to them. */
async function undoOverHttp({ cluster }: ProbedBroker, brokerId: string, change: Change, redo: () => Promise<unknown>) {
  const names = Object.keys(change);
  if (!names.some((name) => /^(jackdaw\.(console|http|response|max\.re)|schema\.registry|max\.connections$)/.test(name))) return;
  const connection = { connection: 'close' };
  const path = `/api/v1/brokers/${brokerId || 'default'}/config`;
  const reset = await ApiClient.of(cluster).request(path, { method: 'PATCH', body: { reset: names }, headers: connection });
  assert.equal(reset.status, 200, `${JSON.stringify(change)} in the console: ${reset.text.slice(0, 300)}`);
  await redo();
  const owner = brokerId === '' ? 'broker-configs' : 'brokers/1/configs';
  const configs = `/v3/clusters/${cluster.broker(1).broker?.clusterId}/${owner}`;
  const body = JSON.stringify({ data: names.map((name) => ({ name, operation: 'DELETE' })) });
  const altered = await HttpClient.of(cluster).request('POST', `${configs}:alter`, {
    body,
    type: plainJson,
    headers: connection,
  });
  assert.equal(altered.status, 204, `${JSON.stringify(change)} in the gateway: ${altered.text}`);
  await redo();
}
