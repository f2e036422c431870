/** Tests that a long job stays with its healthy worker while each of the brokers' timers, shortened, expires. */
import assert from 'node:assert/strict';
import { describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, describeShareGroup } from '@jackdaw/client';
import { Queue, Worker, type Job } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from '../gateway/http-client.ts';

type ClusterOptions = NonNullable<Parameters<typeof startCluster>[0]>;

const shortSessions = {
  'group.share.min.session.timeout.ms': 3_000,
  'group.share.session.timeout.ms': 3_000,
  'group.share.min.heartbeat.interval.ms': 1_000,
  'group.share.heartbeat.interval.ms': 1_000,
};
const timers: Readonly<Record<string, ClusterOptions>> = {
  'the idle timeout': { config: { 'connections.max.idle.ms': 5_000 } },
  'the end of its share session, after a very short idle timeout': { config: { 'connections.max.idle.ms': 1_000 } },
  'its SASL sessions': { secure: true, config: { 'connections.max.reauth.ms': 4_000 } },
  'its group membership': { config: shortSessions },
};

async function start(t: TestContext, options: ClusterOptions) {
  // All clusters share this process, and creating 50 partitions in each would delay the first job by many seconds.
  const config = { 'share.coordinator.state.topic.num.partitions': 1, ...options.config };
  const cluster = await startCluster({ ...options, config });
  const { login } = cluster;
  const security = login && {
    tls: { ca: login.ca },
    sasl: { mechanism: login.mechanism, username: login.username, password: login.password },
  };
  const connection = { brokers: cluster.bootstrapServers, ...security };
  const queue = new Queue('long', connection);
  const workers: Worker[] = [];
  t.after(async () => {
    await Promise.all([queue, ...workers].map((one) => one.close({ signal: AbortSignal.abort() })));
    await cluster.stop();
  });
  await queue.create({ partitions: 1, lockDuration: '15s' });
  await queue.add(1);
  return { cluster, work: (handler: (job: Job) => unknown) => workers.push(new Worker('long', handler, connection)) };
}

/** Removes the workers from their group, as the coordinator does when it misses their heartbeats. */
async function removeMembers(cluster: TestCluster): Promise<void> {
  const client = await cluster.client();
  const { members } = (await describeShareGroup(client, 'long')) ?? assert.fail('the group exists');
  for (const { memberId } of members) {
    const draft = { groupId: 'long', memberId, memberEpoch: -1, rackId: null, subscribedTopicNames: null };
    await client.callAny(apis.shareGroupHeartbeat, draft);
  }
}

await describe('a long job', { concurrency: true }, async () => {
  await Promise.all([
    ...Object.entries(timers).map(([timer, options]) =>
      test(`of a worker without a free slot outlasts ${timer}`, async (t) => {
        const { cluster, work } = await start(t, options);
        const runs: Job[] = [];
        for (let i = 0; i < 2; i++) work((job) => (runs.push(job), sleep(30_000, null, { signal: job.signal })));
        await cluster.waitFor('the job', () => Promise.resolve(runs.length > 0));
        if (options.config === shortSessions) await removeMembers(cluster);
        await cluster.waitForQueue('long', { timeoutMs: 90_000 });
        assert.deepEqual(
          runs.map(({ attempt, signal }) => [attempt, signal.aborted]),
          [[1, false]],
        );
      }),
    ),

    test("of an HTTP worker outlasts the idle timeout, and the gateway's share session and membership", async (t) => {
      const config = { 'schema.registry.port': 0, 'connections.max.idle.ms': 5_000, ...shortSessions };
      const { cluster, work } = await start(t, { config });
      const post = (verb: string, body = {}) =>
        HttpClient.of(cluster).request('POST', `/queues/long/${verb}`, { body: JSON.stringify(body), type: plainJson });
      const [{ receipt }] = ((await post('receive')).json as { jobs: [{ receipt: string }] }).jobs;
      const stolen: Job[] = [];
      work((job) => stolen.push(job));
      // The gateway leaves the group a minute after the last receive.
      for (let i = 0; i < 22; i++) {
        await sleep(3_000);
        assert.equal((await post('extend', { receipt })).status, 200);
      }
      assert.equal((await post('acknowledge', { receipt })).status, 204);
      await cluster.waitForQueue('long');
      assert.deepEqual(stolen, []);
    }),
  ]);
});
