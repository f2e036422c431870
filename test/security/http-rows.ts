/** Rows of the privilege table about HTTP ports, open streams and delegation tokens. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import {
  alterQuotas,
  apis,
  Cluster,
  commitOffsets,
  createPartitions,
  deleteUser,
  describeConfigs,
  describeGroupLag,
  describeShareGroup,
  groupLagHistory,
  listGroupLags,
  listTopics,
  listUsers,
  setPassword,
  ShareConsumer,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { ApiClient } from '../console-api/api-client.ts';
import { HttpClient, jsonRecords } from '../gateway/http-client.ts';
import { allow, passwordOf, type Rows, type Tenants } from './tenants.ts';

const v2 = 'application/vnd.kafka.v2+json';

/** Creates a topic owned by blue with one record. Returns an ACL that would let red read it. */
async function topicOfBlue({ blue, settle }: Tenants, topic: string) {
  assert.equal(await blue.createTopic(topic), 'NONE');
  await blue.produce(topic, '"before"');
  await settle();
  return allow('red', 'READ', `TOPIC:${topic}`);
}

export const httpRows: Rows = {
  'Accept a request on the API port or in the console': async ({ cluster }) => {
    for (const http of [HttpClient.of(cluster), HttpClient.of(cluster, 1, `blue:${passwordOf('red')}`)]) {
      for (const path of ['/subjects', '/topics', '/v3/clusters']) assert.equal((await http.request('GET', path)).status, 401);
    }
    assert.equal(await ApiClient.of(cluster).errorOf('GET', '/topics'), '401 LOGIN_REQUIRED');
  },

  'Read, write or administer a topic over HTTP': async (tenants) => {
    const { red, cluster } = tenants;
    await topicOfBlue(tenants, 'blue.rest');
    const statuses = [
      await red.http.request('GET', '/topics/blue.rest/partitions/0/records?offset=0'),
      await red.http.request('POST', '/topics/blue.rest', { body: '{"records":[{"value":1}]}', type: jsonRecords }),
      await red.send('DELETE', `/v3/clusters/${cluster.broker(1).broker?.clusterId}/topics/blue.rest`),
      await red.console.request('/api/v1/topics/blue.rest', { method: 'DELETE', body: { name: 'blue.rest' } }),
      await red.console.request('/api/v1/topics/blue.rest/config'),
    ].map(({ status }) => status);
    assert.deepEqual(statuses, [403, 403, 403, 403, 403]);
    assert.deepEqual(await cluster.values('blue.rest'), ['"before"']);
  },

  'Read or change configs, ACLs and consumer groups over HTTP': async (tenants) => {
    const { red, blue, cluster } = tenants;
    await topicOfBlue(tenants, 'blue.v3');
    await commitOffsets(blue.kafka, 'blue.v3', { offsets: [{ topic: 'blue.v3', partition: 0, offset: 0 }] });
    const base = `/v3/clusters/${cluster.broker(1).broker?.clusterId}`;
    for (const path of ['/topics/blue.v3/configs', '/consumer-groups/blue.v3/lags']) {
      assert.deepEqual([(await blue.send('GET', base + path)).status, (await red.send('GET', base + path)).status], [200, 403]);
    }
    for (const path of ['/acls', '/brokers/2/configs']) assert.equal((await blue.send('GET', base + path)).status, 403);
    assert.doesNotMatch((await red.send('GET', `${base}/consumer-groups`)).text, /blue/);
  },

  'Find the topics that a promoted topic was copied from': async ({ red, admin, grant }) => {
    const errorOf = async (...keys: readonly string[]): Promise<string | undefined> =>
      (await describeConfigs(red.kafka, [{ type: 'topic', name: 'promoted' }], { keys }))[0]?.error?.codeName;
    assert.equal(await admin.createTopic('promoted'), 'NONE');
    assert.equal(await errorOf('jackdaw.promoted.from'), 'TOPIC_AUTHORIZATION_FAILED');
    await grant(allow('red', 'DESCRIBE', 'TOPIC:promoted'));
    assert.equal(await errorOf('jackdaw.promoted.from'), undefined);
    assert.equal(await errorOf('jackdaw.promoted.from', 'retention.ms'), 'TOPIC_AUTHORIZATION_FAILED');
  },

  "Find the subjects whose schemas a topic's records use": async ({ red, admin, grant }) => {
    const errorOf = async (...keys: readonly string[]): Promise<string | undefined> =>
      (await describeConfigs(red.kafka, [{ type: 'topic', name: 'copied' }], { keys }))[0]?.error?.codeName;
    assert.equal(await admin.createTopic('copied'), 'NONE');
    assert.equal(await errorOf('jackdaw.schema.origin'), 'TOPIC_AUTHORIZATION_FAILED');
    await grant(allow('red', 'DESCRIBE', 'TOPIC:copied'));
    assert.equal(await errorOf('jackdaw.schema.origin', 'jackdaw.retry.to', 'confluent.value.subject.name.strategy'), undefined);
    assert.equal(await errorOf('jackdaw.schema.origin', 'retention.ms'), 'TOPIC_AUTHORIZATION_FAILED');
  },

  'Find the schema registry': async ({ red }) => {
    const errorOf = async (...keys: readonly string[]): Promise<string | undefined> =>
      (await describeConfigs(red.kafka, [{ type: 'broker', name: '1' }], { keys }))[0]?.error?.codeName;
    assert.equal(await errorOf('schema.registry.port'), undefined);
    assert.equal(await errorOf('schema.registry.port', 'log.dirs'), 'CLUSTER_AUTHORIZATION_FAILED');
  },

  'Apply quotas to HTTP requests': async ({ cluster, admin, grant }) => {
    await setPassword(admin.kafka, 'slow', { password: 'slow', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
    assert.equal(await admin.createTopic('slow'), 'NONE');
    assert.equal((await alterQuotas(admin.kafka, { user: 'slow' }, { producer_byte_rate: 1_000 })).error, undefined);
    await grant(allow('slow', 'WRITE', 'TOPIC:slow'));
    const slow = ApiClient.of(cluster);
    assert.equal(await slow.logIn('slow', 'slow'), 200);
    // The first record uses up the quota for much longer than the admin's records take.
    await slow.send('POST', '/topics/slow/messages', { value: { text: 'x'.repeat(200_000) } });
    slow
      .request('/api/v1/topics/slow/messages', { method: 'POST', body: { value: { text: 'throttled' } } })
      .catch(() => undefined);
    for (let i = 0; i < 10; i++) await admin.console.send('POST', '/topics/slow/messages', { value: { text: 'free' } });
    assert.ok(!(await cluster.values('slow')).includes('throttled'));
  },

  'Use the cookie of a console session from another address': async (tenants) => {
    const { blue, grant, revoke } = tenants;
    await topicOfBlue(tenants, 'blue.host');
    const denial = { ...allow('blue', 'ALL', 'TOPIC:blue.host'), permission: 'DENY', host: '127.0.0.2' } as const;
    await grant(denial);
    const produceFrom = async (localAddress: string): Promise<number | undefined> => {
      const headers = { cookie: blue.console.cookie, 'x-jackdaw-console': '1', 'content-type': 'application/json' };
      const sent = request(`http://127.0.0.1:${blue.console.port}/api/v1/topics/blue.host/messages`, {
        method: 'POST',
        headers,
        localAddress,
      });
      const [response] = (await once(sent.end('{"value":{"text":"x"}}'), 'response')) as [IncomingMessage];
      return response.resume().statusCode;
    };
    assert.deepEqual([await produceFrom('127.0.0.1'), await produceFrom('127.0.0.2')], [200, 404]);
    await revoke(denial);
  },

  'Keep a stream open with the cookie of a console session': async (tenants) => {
    const { blue, cluster } = tenants;
    await topicOfBlue(tenants, 'blue.logout');
    const session = ApiClient.of(cluster);
    assert.equal(await session.logIn('blue', passwordOf('blue')), 200);
    const streams = [await session.events('/topics/blue.logout/tail'), await session.events('/events?topics=blue.logout')];
    const gateway = HttpClient.of(cluster).events('/topics/blue.logout/events?from=earliest', { cookie: session.cookie });
    assert.equal((await gateway.next()).value?.data.value, 'before');
    const otherSession = await blue.console.events('/topics/blue.logout/tail');
    await session.send('DELETE', '/session');
    await cluster.waitFor('the end of the streams', () => Promise.resolve(streams.every(({ isOver }) => isOver)));
    await cluster.waitFor('a record in the other session', async () => {
      await blue.produce('blue.logout', '"after"');
      return JSON.stringify(otherSession.events).includes('after');
    });
    assert.equal((await gateway.next()).done, true);
    otherSession.close();
  },

  'Serve an event stream of the gateway': async (tenants) => {
    const { red, blue, grant, revoke } = tenants;
    const read = await topicOfBlue(tenants, 'blue.events');
    assert.equal(await red.http.errorOf('GET', '/topics/blue.events/events'), '403 40301');
    await grant(read);
    const events = red.http.events('/topics/blue.events/events?from=earliest');
    assert.equal((await events.next()).value?.data.value, 'before');
    await revoke(read);
    // A Fetch that was authorized before may still be waiting, and returns the next record.
    const values: unknown[] = [];
    const ended = (async () => {
      for await (const { data } of events) values.push(data.value);
    })();
    await blue.produce('blue.events', '"in flight"');
    await ended;
    assert.ok(values.length <= 1);
  },

  'Serve a produce stream of the gateway': async ({ cluster, admin, red, grant, revoke, settle }) => {
    await setPassword(admin.kafka, 'temp', { password: 'temp', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
    assert.equal(await red.createTopic('red.stream'), 'NONE');
    const write = allow('temp', 'WRITE', 'TOPIC:red.stream');
    const { registryPort: port, clusterId } = cluster.broker(1).broker ?? assert.fail();
    const path = `/v3/clusters/${clusterId}/topics/red.stream/records`;
    const deleteTemp = async (): Promise<void> => {
      for (const user of await listUsers(admin.kafka, ['temp'])) await deleteUser(admin.kafka, user);
      await settle();
    };
    for (const lockOut of [() => revoke(write), deleteTemp]) {
      await grant(write);
      const stream = request({
        host: '127.0.0.1',
        port,
        path,
        method: 'POST',
        auth: 'temp:temp',
        headers: { 'content-type': 'application/json' },
      });
      stream.on('error', () => undefined).write('{"value":{"type":"STRING","data":"before"}}');
      const [response] = (await once(stream, 'response')) as [IncomingMessage];
      const closed = new Promise((resolve) => response.on('error', () => undefined).on('close', resolve));
      await once(response, 'data');
      await lockOut();
      stream.end('{"value":{"type":"STRING","data":"after"}}');
      await closed;
    }
    assert.deepEqual(await cluster.values('red.stream'), ['before', 'before']);
  },

  'Run an HTTP consumer': async ({ red, blue }) => {
    const create = { body: '{"name":"a"}', type: v2 };
    assert.equal(await red.http.errorOf('POST', '/consumers/blue.http', create), '403 40301');
    assert.equal((await blue.http.request('POST', '/consumers/blue.http', create)).status, 200);
    assert.equal((await red.http.request('GET', '/consumers/blue.http/instances/a/records')).status, 404);
    assert.equal((await blue.http.request('DELETE', '/consumers/blue.http/instances/a')).status, 204);
  },

  'Receive or acknowledge jobs over HTTP': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    const topic = await topicOfBlue(tenants, 'blue.polled');
    const group = allow('red', 'READ', 'GROUP:blue.polled');
    assert.equal(await blue.alter({ type: 'group', name: 'blue.polled' }, { 'share.auto.offset.reset': 'earliest' }), 'NONE');
    await tenants.settle();
    const { jobs } = (await blue.send('POST', '/queues/blue.polled/receive')).json as { jobs: { receipt: string }[] };
    const job = { receipt: jobs[0]?.receipt };
    const statusesOfRed = async (): Promise<number[]> => [
      (await red.send('POST', '/queues/blue.polled/receive')).status,
      ...(await Promise.all(
        ['acknowledge', 'release', 'reject', 'extend'].map(
          async (verb) => (await red.send('POST', `/queues/blue.polled/${verb}`, job)).status,
        ),
      )),
    ];
    for (const insufficient of [group, topic]) {
      await grant(insufficient);
      assert.deepEqual(await statusesOfRed(), [403, 403, 403, 403, 403]);
      assert.equal((await red.send('POST', '/queues/blue.polled/postpone', { ...job, delay_ms: 1 })).status, 403);
      assert.equal((await red.send('POST', '/queues/blue.polled/add', { data: 1 })).status, 403);
      await revoke(insufficient);
    }
    assert.equal(await red.createTopic('red.polled'), 'NONE');
    await tenants.settle();
    assert.equal((await red.send('POST', '/queues/red.polled/acknowledge', job)).status, 400);
    assert.equal((await blue.send('POST', '/queues/blue.polled/extend', job)).status, 200);
    await grant(group, topic);
    const polling = red.send('POST', '/queues/blue.polled/receive?timeout=60000');
    await cluster.waitFor(
      'the poll of red',
      async () => (await describeShareGroup(blue.kafka, 'blue.polled'))?.members.length === 2,
    );
    await revoke(group, topic);
    await blue.produce('blue.polled', '"after"');
    assert.equal((await polling).status, 403);
  },

  'Pause a share group in the console': async ({ red, blue, cluster, grant, revoke, settle }) => {
    assert.equal(await blue.createTopic('blue.paused'), 'NONE');
    await settle();
    const worker = new ShareConsumer(blue.kafka, { groupId: 'blue.paused', topics: ['blue.paused'] });
    await cluster.waitFor('the group', async () => (await worker.poll(50)).length === 0 && worker.assignment.length > 0);
    await worker.close();
    const read = allow('red', 'READ', 'GROUP:blue.paused');
    await grant(read);
    assert.equal(await red.console.errorOf('PUT', '/groups/blue.paused', { isPaused: true }), '403 GROUP_AUTHORIZATION_FAILED');
    await blue.console.send('PUT', '/groups/blue.paused', { isPaused: true });
    await revoke(read);
  },

  'Tail or download a topic in the console': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    const read = await topicOfBlue(tenants, 'blue.tail');
    await grant(allow('red', 'DESCRIBE', 'TOPIC:blue.tail'));
    for (const route of ['messages', 'download']) {
      assert.equal(await red.console.errorOf('GET', `/topics/blue.tail/${route}?from=start`), '403 TOPIC_AUTHORIZATION_FAILED');
    }
    await grant(read);
    const tail = await red.console.events('/topics/blue.tail/tail');
    await cluster.waitFor('a record in the tail', async () => {
      await blue.produce('blue.tail', 'allowed');
      return JSON.stringify(tail.events).includes('allowed');
    });
    await revoke(read);
    await blue.produce('blue.tail', 'in flight');
    await cluster.waitFor('the end of the tail', () => Promise.resolve(tail.isOver));
  },

  'Resend records in the console': async (tenants) => {
    const { red, blue, grant, revoke, settle } = tenants;
    const read = await topicOfBlue(tenants, 'blue.resend');
    assert.equal(await red.createTopic('red.resend'), 'NONE');
    await red.produce('red.resend', '"own"');
    await settle();
    await grant(allow('red', 'DESCRIBE', 'TOPIC:blue.resend'));
    const denied = '403 TOPIC_AUTHORIZATION_FAILED';
    assert.equal(await red.console.errorOf('POST', '/topics/blue.resend/resend', { to: 'red.resend' }), denied);
    assert.equal(await red.console.errorOf('POST', '/topics/red.resend/resend', { to: 'blue.resend' }), denied);
    await grant(read);
    const { sent } = await red.console.send<{ sent: number }>('POST', '/topics/blue.resend/resend', { to: 'red.resend' });
    assert.equal(sent, 1);
    await revoke(read);
    assert.equal(await red.console.errorOf('POST', '/topics/blue.resend/resend', { to: 'red.resend' }), denied);
    assert.doesNotMatch(JSON.stringify(await blue.console.get('/topics/blue.resend/messages?from=start')), /own/);
  },

  'Show metadata, lag and live events in the console': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    const read = await topicOfBlue(tenants, 'blue.lag');
    await topicOfBlue(tenants, 'blue.watched');
    assert.equal(await red.createTopic('red.watched'), 'NONE');
    assert.equal(await red.console.errorOf('GET', '/overview'), '403 CLUSTER_AUTHORIZATION_FAILED');
    assert.match(cluster.logs(), /denied: User:red .* DESCRIBE on CLUSTER .*"api":"console"/);
    assert.match(cluster.logs(), /denied: User:red .*kafka\.authorizer\.logger/);
    assert.equal(await red.console.errorOf('POST', '/brokers/1/drain', {}), '403 CLUSTER_AUTHORIZATION_FAILED');
    await grant(read);
    const retentionOf = async (topic: string) => (await red.console.get<{ retention: string }>(`/topics/${topic}`)).retention;
    assert.equal(await retentionOf('blue.lag'), 'hidden');
    assert.match(await retentionOf('red.watched'), /^7 d/);
    await commitOffsets(red.kafka, 'red.lag', { offsets: [{ topic: 'blue.lag', partition: 0, offset: 0 }] });
    const lagOf = async (): Promise<number | null | undefined> => {
      const { items } = await red.console.get<{ items: { id: string; lag: number | null }[] }>('/groups');
      return items.find(({ id }) => id === 'red.lag')?.lag;
    };
    await cluster.waitFor('the lag', async () => (await lagOf()) === 1);
    const watch = allow('red', 'DESCRIBE', 'TOPIC:blue.watched');
    await grant(watch);
    const page = await red.console.events('/events?topics=blue.watched,red.watched');
    await revoke(read, watch);
    assert.equal(await lagOf(), null);
    assert.doesNotMatch((await red.console.request('/api/v1/groups/red.lag')).text, /blue\.lag/);
    await createPartitions(blue.kafka, [{ name: 'blue.watched', partitions: 2 }]);
    await createPartitions(red.kafka, [{ name: 'red.watched', partitions: 2 }]);
    await cluster.waitFor('the event', () => Promise.resolve(page.isOver || page.of('partitions').length > 0));
    page.close();
    assert.doesNotMatch(JSON.stringify(page.events), /blue/);
  },

  'Measure the lag of a group, or show its history': async (tenants) => {
    const { red, blue, grant, revoke } = tenants;
    await topicOfBlue(tenants, 'blue.age');
    await commitOffsets(blue.kafka, 'blue.age', { offsets: [{ topic: 'blue.age', partition: 0, offset: 0 }] });
    await assert.rejects(describeGroupLag(red.kafka, 'blue.age'), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    await assert.rejects(groupLagHistory(red.kafka, 'blue.age', true), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    assert.equal((await listGroupLags(red.kafka))?.has('blue.age'), false);
    assert.equal(await red.console.errorOf('GET', '/brokers/1/history'), '403 CLUSTER_AUTHORIZATION_FAILED');
    const [group, topic] = [allow('red', 'DESCRIBE', 'GROUP:blue.age'), allow('red', 'DESCRIBE', 'TOPIC:blue.age')];
    await grant(group, topic);
    const visible = await describeGroupLag(red.kafka, 'blue.age');
    assert.deepEqual([visible?.lag, typeof visible?.lagSeconds], [1, 'number']);
    assert.deepEqual([visible?.retentionUsed, visible?.expiresInSeconds], [null, null]);
    assert.deepEqual(
      visible?.partitions.map((one) => [one.retentionUsed, one.expiresInSeconds]),
      [[null, null]],
    );
    const configs = allow('red', 'DESCRIBE_CONFIGS', 'TOPIC:blue.age');
    await grant(configs);
    assert.equal(typeof (await describeGroupLag(red.kafka, 'blue.age'))?.expiresInSeconds, 'number');
    await revoke(configs);
    await revoke(topic);
    const hidden = await describeGroupLag(red.kafka, 'blue.age');
    assert.deepEqual([hidden?.lag, hidden?.lagSeconds, hidden?.trend, hidden?.partitions], [null, null, null, []]);
    await revoke(group);
  },

  'Serve metrics and health checks': async ({ cluster, red }) => {
    const anonymous = ApiClient.of(cluster);
    assert.equal((await anonymous.request('/health/ready')).status, 200);
    const denials = async (): Promise<number> =>
      Number(/^jackdaw_access_denied_total (\d+)/m.exec((await anonymous.request('/metrics')).text)?.[1]);
    const before = await denials();
    assert.equal((await red.send('GET', '/subjects/blue.counted/versions')).status, 403);
    await cluster.waitFor('the denial is counted', async () => (await denials()) > before);
  },

  'Create, describe or use a delegation token': async ({ cluster, red, blue, settle }) => {
    const own = { renewers: [], maxLifetimeMs: -1, ownerPrincipalType: null, ownerPrincipalName: null };
    const forBlue = await red.kafka.callAny(apis.createDelegationToken, {
      ...own,
      ownerPrincipalType: 'User',
      ownerPrincipalName: 'blue',
    });
    assert.equal(forBlue.errorCode, ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
    const { tokenId: username, hmac } = await red.kafka.callAny(apis.createDelegationToken, own);
    await settle();
    assert.deepEqual((await blue.kafka.callAny(apis.describeDelegationToken, { owners: null })).tokens, []);
    const password = Buffer.from(hmac).toString('base64');
    assert.equal((await HttpClient.of(cluster, 1, `${username}:${password}`).request('GET', '/topics')).status, 401);
    assert.deepEqual([await red.createTopic('red.token'), await blue.createTopic('blue.token')], ['NONE', 'NONE']);
    await settle();
    const sasl = { mechanism: 'SCRAM-SHA-512', username, password, isDelegationToken: true } as const;
    const worker = await Cluster.connect({
      bootstrapServers: cluster.bootstrapServers,
      tls: { ca: cluster.login?.ca ?? '' },
      sasl,
    });
    try {
      assert.deepEqual(
        (await listTopics(worker)).map(({ name }) => name).filter((name) => name.endsWith('.token')),
        ['red.token'],
      );
      assert.equal(
        (await worker.callAny(apis.createDelegationToken, own)).errorCode,
        ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
      );
    } finally {
      await worker.close();
    }
  },
};
