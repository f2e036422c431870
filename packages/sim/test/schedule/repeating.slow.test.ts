/** Tests that each occurrence of a repeating record is delivered exactly once, through crashes, downtime and retention. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { alterScheduledRecords, Consumer, listOffsets, listScheduledRecords, type ProducerRecord } from '@jackdaw/client';
import { withCluster, type Configs, type SchedulingCluster } from './scheduling-cluster.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const safe = { 'min.insync.replicas': '2' };

function repeating(id: string, timing: Configs, value: string | null = id): ProducerRecord {
  const headers = Object.entries({ 'deliver-to': 'jobs', 'deliver-id': id, ...timing }).map(([key, text]) => ({
    key,
    value: text,
  }));
  return { topic: 'later', key: id, value, headers };
}

function withTopics(configs: Configs, work: (cluster: SchedulingCluster) => void): Promise<void> {
  return withCluster((cluster) => {
    cluster.create('jobs', { ...safe, 'retention.ms': '-1' }, [[2, 3, 1]]);
    cluster.create('later', { ...safe, 'jackdaw.schedule.enable': 'true', ...configs });
    work(cluster);
  });
}

/** Returns the planned times of the occurrences with this key that a topic has received. */
function occurrences({ sweep }: SchedulingCluster, id: string, topic = 'jobs'): number[] {
  return sweep.withClient(`consume ${topic}`, async (client) => {
    const [latest] = await listOffsets(client, [{ topic, partition: 0, at: 'latest' }]);
    const consumer = new Consumer(client, { maxWaitMs: 100 });
    consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
    const times: number[] = [];
    for (let next = 0; next < (latest?.offset ?? 0);) {
      for (const { offset, key, headers } of await consumer.poll(200)) {
        next = offset + 1;
        if (Buffer.from(key ?? []).toString() !== id) continue;
        if (topic === 'jobs')
          assert.deepEqual(
            headers.map((header) => header.key),
            ['deliver-occurrence'],
          );
        times.push(Number(Buffer.from(headers.find((header) => header.key === 'deliver-occurrence')?.value ?? []).toString()));
      }
    }
    return times;
  });
}

function pending({ sweep }: SchedulingCluster, onlyRepeating = true) {
  return sweep.withClient('list', (client) => listScheduledRecords(client, { topic: 'later', limit: 100, onlyRepeating }));
}

const dueMsOf = (cluster: SchedulingCluster, id: string): number =>
  pending(cluster).find(({ deliverId }) => deliverId === id)?.dueMs ?? NaN;
const series = (firstMs: number, stepMs: number, length: number): number[] =>
  Array.from({ length }, (_, index) => firstMs + index * stepMs);

for (const seed of [1, 2]) {
  test(`no occurrence is missed or doubled through leader kills, power cuts and re-registration (seed ${seed})`, () =>
    withTopics({ 'retention.ms': '2000', 'segment.ms': '1000' }, (cluster) => {
      const { sweep } = cluster;
      const prng = new Prng(seed);
      const jobs = [
        { id: 'cron', timing: { 'deliver-cron': '* * * * * *', 'deliver-timezone': 'Europe/Paris' }, stepMs: 1_000 },
        { id: 'fast', timing: { 'deliver-every': '1300ms' }, stepMs: 1_300 },
        { id: 'slow', timing: { 'deliver-every': '25s' }, stepMs: 25_000 },
      ];
      const register = (): void => cluster.produce(jobs.map(({ id, timing }) => repeating(id, timing)));
      const startMs = sweep.wallMs;
      register();
      const registeredMs = sweep.wallMs;
      const leaderOf = () => cluster.brokers.find(({ id }) => (cluster.replicaOn(id, 'later')?.leader ?? null) !== null);
      for (let round = 0; round < 12; round++) {
        if (prng.chance(0.5)) register();
        sweep.until('there is a leader', () => leaderOf() !== undefined);
        const leader = leaderOf();
        assert.ok(leader !== undefined);
        // Crash just after the leader's next append, or a few steps of the delivery later.
        const endOf = (): number => cluster.replicaOn(leader.id, 'later')?.bounds.logEndOffset ?? Infinity;
        const endOffset = endOf();
        sweep.until('the leader appends', () => endOf() > endOffset);
        sweep.run(prng.float() * 10);
        if (round % 4 === 3) for (const node of cluster.brokers) node.kill('power', 'random');
        else if (round % 2 === 0) leader.kill('killed', 'processOnly');
        else leader.kill('power', 'random');
        sweep.run(prng.float() * 6_000);
        for (const node of cluster.brokers) if (!node.isRunning) node.start();
        sweep.run(6_000);
      }
      sweep.run(15_000);
      const endMs = sweep.wallMs;
      cluster.produce(jobs.map(({ id }) => repeating(id, {}, null)));
      const cancelledMs = sweep.wallMs;
      cluster.restartBrokers();
      sweep.run(30_000);
      assert.deepEqual(pending(cluster, false), []);
      for (const { id, stepMs } of jobs) {
        const times = occurrences(cluster, id);
        const [firstMs = NaN, lastMs = NaN] = [times[0], times.at(-1)];
        assert.deepEqual(times, series(firstMs, stepMs, times.length), id);
        assert.ok(firstMs > startMs && firstMs <= registeredMs + stepMs + 1, `${id} starts on time`);
        assert.ok(lastMs > endMs - stepMs - 500 && lastMs <= cancelledMs, `${id} runs until it is cancelled`);
      }
    }));
}

test('missed occurrences are delivered late, up to the latest 1,000', () =>
  withTopics({}, (cluster) => {
    cluster.produce([repeating('a', { 'deliver-every': '1m' })]);
    const firstMs = dueMsOf(cluster, 'a');
    cluster.skip(2 * hourMs);
    const caughtUp = series(firstMs, minuteMs, 120);
    assert.deepEqual(occurrences(cluster, 'a'), caughtUp);
    cluster.restartBrokers(48 * hourMs);
    cluster.sweep.run(15_000);
    assert.deepEqual(occurrences(cluster, 'a'), [...caughtUp, ...series(firstMs + 2_000 * minuteMs, minuteMs, 1_000)]);
  }));

test('retention moves a repeating record forward, and it keeps its value and due time', () =>
  withTopics({ 'retention.ms': '1000' }, (cluster) => {
    cluster.produce([repeating('a', { 'deliver-every': '30d' }, 'old')]);
    const dueMs = dueMsOf(cluster, 'a');
    cluster.restartBrokers(hourMs);
    cluster.produce([repeating('a', { 'deliver-every': '30d' }, 'new')]);
    const offset = pending(cluster)[0]?.offset ?? NaN;
    cluster.sweep.until('the log start passes the record', () =>
      [1, 2, 3].every((id) => (cluster.replicaOn(id, 'later')?.bounds.logStartOffset ?? 0) > offset),
    );
    cluster.restartBrokers(30 * 24 * hourMs);
    cluster.sweep.run(15_000);
    assert.deepEqual([occurrences(cluster, 'a'), cluster.values('jobs')], [[dueMs], ['new']]);
  }));

test('an undeliverable occurrence holds back the next ones, until a dead-letter topic takes them', () =>
  withTopics({}, (cluster) => {
    cluster.produce([repeating('a', { 'deliver-every': '1m' }, 'x'.repeat(5_000))]);
    const firstMs = dueMsOf(cluster, 'a');
    assert.equal(cluster.alter('jobs', { 'max.message.bytes': '100' }), null);
    cluster.skip(minuteMs);
    cluster.skip(4 * minuteMs);
    const stuck = pending(cluster, false).filter(({ repeat }) => repeat === null);
    assert.deepEqual(
      stuck.map(({ deliverId, stuckReason }) => [deliverId, stuckReason?.includes('MESSAGE_TOO_LARGE')]),
      [['a', true]],
    );
    cluster.create('dlq.jobs', { 'errors.deadletterqueue.group.enable': 'true' });
    assert.equal(cluster.alter('later', { 'jackdaw.schedule.dead.letter.topic': 'dlq.jobs' }), null);
    cluster.sweep.run(30_000);
    assert.deepEqual(
      occurrences(cluster, 'a', 'dlq.jobs').toSorted((one, other) => one - other),
      series(firstMs, minuteMs, 5),
    );
  }));

test('an operator can deliver the next occurrence early, and drop the record', () =>
  withTopics({}, (cluster) => {
    cluster.produce([repeating('a', { 'deliver-cron': '@yearly' })]);
    const records = pending(cluster);
    const alter = (action: 'deliver' | 'drop'): void => {
      const [outcome] = cluster.sweep.withClient(action, (client) =>
        alterScheduledRecords(client, { action, topic: 'later', records }),
      );
      assert.equal(outcome?.error, undefined);
    };
    assert.match(cluster.alter('later', { 'jackdaw.schedule.enable': 'false' }) ?? '', /pending/);
    alter('deliver');
    cluster.sweep.run(2_000);
    alter('drop');
    cluster.restartBrokers(800 * 24 * hourMs);
    cluster.sweep.run(15_000);
    assert.deepEqual([occurrences(cluster, 'a'), pending(cluster)], [[records[0]?.dueMs], []]);
  }));
