/**
 * Fills one broker with idle state, and measures what it costs: Jackdaw with 1 GiB, and Apache Kafka with a heap of 1 GB.
 *
 *   node dist/bench/idle-state/main.js [--scale 0.05] [--sides jackdaw,kafka]
 *
 * The broker has default settings, and gets 50,000 empty groups with 12 offsets each, 500,000 transactional ids and 1,000,000
 * pairs of producer and partition. It must keep serving, also after SIGKILL and a restart. The exit code is 1 if a side does not.
 *
 * Memory per entry is the growth of the live memory (live-memory.ts) while that kind of state is added. Restart times
 * run from the start of the process until all partitions that hold the state are served.
 * In a short run, the buffers of the coordinators' partitions outweigh the entries.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Cluster, GroupConsumer } from '@jackdaw/client';
import { HeavyBroker, sides, type Side } from '../../test/heavy/broker.ts';
import {
  createEmptyGroups,
  createProducers,
  createTransactionalIds,
  emptyGroupId,
  expectEmptyGroup,
  expectRetryRecognized,
  expectTransactionalIds,
  resumeTransactionalId,
  type SentBatches,
} from '../../test/heavy/idle-state.ts';
import {
  commitTransaction,
  createTopics,
  endOffsets,
  eventually,
  findCoordinator,
  initProducerId,
  inParallel,
  produce,
  type ProducerId,
} from '../../test/heavy/requests.ts';
import { installJava } from '../../test/peer/java.ts';
import { liveBytes, memoryProbe } from './live-memory.ts';
import { skipIfMissing } from '../run/skip.ts';

interface IdleState {
  readonly oldestIds: readonly ProducerId[];
  readonly firstBatches: SentBatches;
}

type Report = (metric: string, value: number) => void;

const { values } = parseArgs({
  options: { scale: { type: 'string', default: '1' }, sides: { type: 'string' } },
});
const scale = Number(values.scale);
const sideNames: readonly string[] = values.sides?.split(',') ?? sides;
const chosenSides = sides.filter((side) => sideNames.includes(side));
if (!(scale >= 0.01) || chosenSides.length !== sideNames.length) {
  console.error(`--scale must be at least 0.01, and --sides may name ${sides.join(' and ')}`);
  process.exit(2);
}
const prices = { name: 'prices', partitions: 12 };
const events = { name: 'events', partitions: 100 };
const orders = { name: 'orders', partitions: 1 };
const groups = Math.round(50_000 * scale);
const transactionalIds = Math.round(500_000 * scale);
const producers = Math.round((1_000_000 * scale) / events.partitions);
const pairs = producers * events.partitions;
const mebibyte = 2 ** 20;
/** Enough groups to have some in each of the 50 partitions of `__consumer_offsets`. */
const sampledGroups = 500;

if (chosenSides.includes('kafka')) await skipIfMissing(installJava);
console.log(`${format(groups)} groups, ${format(transactionalIds)} transactional ids, ${format(pairs)} producer-partition pairs`);
const table = new Map<string, Partial<Record<Side, number>>>();
for (const side of chosenSides) {
  const broker = await HeavyBroker.start(side, { preload: memoryProbe });
  console.log(`${side} runs with ${broker.memoryLimit}`);
  try {
    await measure(broker, (metric, value) => {
      console.error(`${side}: ${metric}: ${format(value)}`);
      table.set(metric, { ...table.get(metric), [side]: value });
    });
  } catch (error) {
    console.log(`FAILED: ${side}: ${await broker.describeFailure(error)}`);
    process.exitCode = 1;
  }
  await broker.stop();
}
console.log(`\n| | ${chosenSides.join(' | ')} |\n|---|${'---|'.repeat(chosenSides.length)}`);
for (const [metric, row] of table) console.log(`| ${metric} | ${chosenSides.map((side) => format(row[side])).join(' | ')} |`);
process.exit();

async function measure(broker: HeavyBroker, report: Report): Promise<void> {
  const state = await fill(broker, report);
  await expectServing(broker, state, 0);
  report('peak RSS while filling, MiB', broker.peakRssBytes / mebibyte);

  await broker.kill();
  const beganMs = performance.now();
  const reportTime = (what: string): void => report(`restart until ${what}, ms`, performance.now() - beganMs);
  await broker.launch();
  reportTime('metadata is served');
  const [forProducers, forGroups, forIds] = [await broker.connect(), await broker.connect(), await broker.connect()];
  const expectGroups = async (): Promise<void> => {
    for (let index = 0; index < sampledGroups; index++) await expectEmptyGroup(forGroups, index, prices);
  };
  await Promise.all([
    expectRetryRecognized(forProducers, events, state.firstBatches).then(() => reportTime('producers are served')),
    expectGroups().then(() => reportTime('groups are served')),
    expectTransactionalIds(forIds, state.oldestIds).then(() => reportTime('transactional ids are served')),
  ]);
  await expectServing(broker, state, 1);
  report('live memory after the restart, MiB', (await liveBytes(broker)) / mebibyte);
  report('peak RSS after the restart, MiB', broker.peakRssBytes / mebibyte);
}

async function fill(broker: HeavyBroker, report: Report): Promise<IdleState> {
  const connection = await broker.connect();
  await findCoordinator(connection, 'group', 'any');
  await findCoordinator(connection, 'transaction', 'any');
  await createTopics(connection, [prices, events, orders]);
  await produce(connection, [prices]);
  // Fixed costs must not count toward the entries, so wait for the coordinators, and fill Jackdaw's cache of recent batches.
  await inParallel(broker, { count: 400, connections: 10 }, (other) => produce(other, [events]));
  await initProducerId(connection, 'first');
  let beforeBytes = await liveBytes(broker);
  report('live memory when empty, MiB', beforeBytes / mebibyte);
  const add = async <Result>(entry: string, count: number, create: () => Promise<Result>): Promise<Result> => {
    const result = await create();
    const afterBytes = await liveBytes(broker);
    report(`bytes per ${entry}`, (afterBytes - beforeBytes) / count);
    beforeBytes = afterBytes;
    return result;
  };
  const firstBatches = await add('producer-partition pair', pairs, () => createProducers(broker, producers, events));
  await add('group with 12 offsets', groups, () => createEmptyGroups(broker, groups, prices));
  const oldestIds = await add('transactional id', transactionalIds, () => createTransactionalIds(broker, transactionalIds));
  report('live memory when full, MiB', beforeBytes / mebibyte);
  return { oldestIds, firstBatches };
}

/** Uses each kind of old state, and adds new state. Each `round` takes another group and another transactional id. */
async function expectServing(broker: HeavyBroker, { oldestIds, firstBatches }: IdleState, round: number): Promise<void> {
  const connection = await broker.connect();
  await expectRetryRecognized(connection, events, firstBatches);
  await expectEmptyGroup(connection, groups - 1, prices);

  await produce(connection, [orders], await initProducerId(connection));
  const oldId = oldestIds[round];
  assert.ok(oldId !== undefined);
  const producer = await resumeTransactionalId(connection, oldId);
  const [offset = 0] = await produce(connection, [orders], producer);
  await commitTransaction(connection, producer);
  await eventually(async () => {
    const [stableOffset = 0] = await endOffsets(connection, [orders], 'read_committed');
    return stableOffset > offset ? null : 'the committed transaction is not readable';
  });

  // The group's offsets are 0, so its consumer reads the record that each partition got at the start.
  const cluster = await Cluster.connect({ bootstrapServers: broker.bootstrap });
  const consumer = new GroupConsumer(cluster, { groupId: emptyGroupId(round), topics: [prices.name], autoOffsetReset: 'none' });
  let received = 0;
  await eventually(async () => {
    received += (await consumer.poll(1_000)).length;
    return received === prices.partitions ? null : `an old group has read ${received} of ${prices.partitions} records`;
  });
  await consumer.commit();
  await consumer.close();
  await cluster.close();
}

function format(value: number | undefined): string {
  return value === undefined ? 'failed' : Math.round(value).toLocaleString('en-US');
}
