/**
 * Tests the commits that follow a live reset of a quiet partition, where no later commit corrects a wrong one: the old positions
 * of real applications must not undo the reset, and a deliberate move back must be stored.
 *
 *     node dist/test/clients/live-reset/late-commits.js
 */
import assert from 'node:assert/strict';
import { after, describe, test, type TestContext } from 'node:test';
import { apis, describeGroup, fetchOffsets, resetLiveOffsets } from '@jackdaw/client';
import { untilWith } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { Kafka, logLevel } from 'kafkajs';
import { MissingProgramError } from '../../peer/missing-program.ts';
import type { Client, Command } from '../matrix/client.ts';
import { installGoBusy, kafkaGo } from '../matrix/clients/go.ts';
import { java } from '../matrix/clients/java.ts';
import { withJava, type Library } from './consumers.ts';
import { Group } from './group.ts';

const skippedCode = 77;
const until = untilWith({ timeoutMs: 120_000, intervalMs: 250 });
const [backlog, replay] = [20_000, 20];
const staleMap = await installNewest(java, withJava('org.apache.kafka', 'kafka-clients', 'StaleMap'));
const goReader = await installNewest(kafkaGo, installGoBusy);
const cluster = await startCluster({ topics: ['backlog', 'replay'], config: { 'admin.port': 0 } });
after(() => cluster.stop());
const client = await cluster.client();
await cluster.produce('backlog', Array<string>(backlog).fill('order'));
await cluster.produce('replay', Array<string>(replay).fill('order'));
const kafkajs = new Kafka({ brokers: [cluster.bootstrapServers], logLevel: logLevel.NOTHING });

await describe('commits after a live reset', { concurrency: true }, () => {
  for (const [id, command, setting] of [
    ['stale-map-classic', staleMap, 'group.protocol=classic'],
    ['stale-map-848', staleMap, 'group.protocol=consumer'],
    ['kafka-go', goReader, 'commit.interval=1s'],
    ['kafka-go-slow', goReader, 'commit.interval=30s'],
  ] as const) {
    test(`the old position of ${id} does not undo a skip, and a new process can`, async (context) => {
      const group = start(context, id, command, 'backlog', [setting]);
      await until(`${id} commits`, async () => (await committed(id)) > 0);
      const oldOffset = await reset(id, 'backlog', backlog);
      await until(`an old position of ${id} is ignored`, async () => {
        assert.equal(await committed(id), backlog);
        const lines = cluster.logs().split('\n');
        return lines.some((line) => line.includes(`"${id}"`) && line.includes('commit ignored') && line.includes('"skipped"'));
      });
      assert.equal(await committed(id), backlog);
      await group.stop();
      await evict(id);
      await setOffset(id, oldOffset + 1);
      assert.equal(await committed(id), oldOffset + 1);
      const metrics = await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/metrics`);
      assert.match(await metrics.text(), /^jackdaw_group_stale_commits_total\{outcome="ignored"\} [1-9]/m);
    });
  }

  for (const protocol of ['classic', 'consumer']) {
    test(`a stale map of a ${protocol} group that rejoins three times does not lose a rewind`, async (context) => {
      const id = `rewound-${protocol}`;
      const group = start(context, id, staleMap, 'replay', [`group.protocol=${protocol}`, 'idle.joins=2']);
      await until(`${id} has read everything`, async () => (await committed(id)) === replay);
      await reset(id, 'replay', 0);
      for (const assignments of ['++', '+++']) {
        await until(`${id} commits its old position`, () => group.events.has(`committed ${assignments}`));
        await evict(id);
      }
      await until(`${id} replays`, () => group.offsets[0]?.length === 2 * replay);
    });
  }

  test('an evicted kafkajs consumer can seek back into the records that were skipped', async (context) => {
    const consumer = kafkajs.consumer({ groupId: 'seeking', maxWaitTimeInMs: 200, heartbeatInterval: 500 });
    context.after(() => consumer.disconnect());
    const offsets: string[] = [];
    let joins = 0;
    consumer.on('consumer.group_join', () => joins++);
    await consumer.subscribe({ topic: 'replay', fromBeginning: true });
    await consumer.run({
      eachBatchAutoResolve: false,
      eachBatch: async (payload) => {
        offsets.push(payload.batch.messages[0]?.offset ?? '');
        // The consumer is stuck at offset 5, until the skip.
        if (joins === 1) payload.resolveOffset('4');
        await payload.commitOffsetsIfNecessary();
        await payload.heartbeat();
      },
    });
    await until('kafkajs commits', async () => (await committed('seeking')) === 5);
    await reset('seeking', 'replay', replay);
    await until('kafkajs rejoins', () => joins === 2);
    consumer.seek({ topic: 'replay', partition: 0, offset: '10' });
    await until('kafkajs reads from the offset of its seek', () => offsets.includes('10'));
  });
});

function start(context: TestContext, id: string, command: Command, topic: string, settings: readonly string[]): Group {
  const args = [...command.args, cluster.bootstrapServers, topic, id, id, ...settings];
  const group = new Group(id, { ...command, args }, [1]);
  context.after(() => group.stop());
  return group;
}

async function committed(id: string): Promise<number> {
  return (await fetchOffsets(client, id))[0]?.offset ?? -1;
}

/** Returns the offset that was replaced. */
async function reset(id: string, topic: string, offset: number): Promise<number> {
  const { changes } = await resetLiveOffsets(client, id, [{ topic, partition: 0, offset }], { uncommitted: null });
  return changes[0]?.currentOffset ?? assert.fail();
}

/** Removes the members, as the end of their sessions would. */
async function evict(groupId: string): Promise<void> {
  const members = ((await describeGroup(client, groupId)).group?.members ?? []).map(({ memberId }) => ({ memberId }));
  await client.callNode(1, apis.leaveGroup, { groupId, members });
}

/** kafkajs joins the group with a temporary member, and commits the offset as that member. */
async function setOffset(groupId: string, offset: number): Promise<void> {
  const admin = kafkajs.admin();
  await admin.connect();
  await admin.setOffsets({ groupId, topic: 'backlog', partitions: [{ partition: 0, offset: String(offset) }] });
  await admin.disconnect();
}

async function installNewest(library: Client, install: Library['install']): Promise<Command> {
  try {
    return await install(library, library.versions.at(-1)?.version ?? '');
  } catch (error) {
    if (!(error instanceof MissingProgramError)) throw error;
    console.error(`SKIPPED: ${error.message}; ${error.hint}`);
    return process.exit(skippedCode);
  }
}
