/**
 * Migrates from a running Apache Kafka to Jackdaw with the exact commands from docs/operate/migration.md. A mirror replicates
 * while producers, transactions and a consumer are active, and one broker of each cluster is stopped. Then the clients stop,
 * the mirror is promoted, and they resume on Jackdaw. Every source batch must be present at its offset, byte for byte except
 * for the leader epoch. Exits with 0 on success, with 1 on failure and with 77 if skipped.
 *
 *     node dist/test/peer/mirror/main.js [--kafka 3.9.1] [--partitions 1000] [--kill] [--compacted] [--recreated] [--unclean]
 *
 * The newest Kafka runs with three brokers, and older versions with one. The remaining options add the faults in troubles.ts.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Producer } from '@jackdaw/client';
import { blocksOf, commandsOf, pages } from '../../docs/manual.ts';
import type { RunningSide } from '../responses/clusters.ts';
import { installJava, kafkaVersion } from '../java.ts';
import { MissingProgramError } from '../missing-program.ts';
import { compareBatches, compareDumps, compareNewest, compareOffsets } from './compare.ts';
import {
  copierGroup,
  copierTopics,
  finishCopying,
  startCopier,
  stopCopier,
  whenCopying,
  writeNumbers,
} from './message-copier.ts';
import { isAtLeast } from './older-kafka.ts';
import { group, Programs } from './programs.ts';
import { createAtSource, setStage, runCommand, type Stage } from './stage.ts';
import { compactAtSource, createAgain, electUncleanly, killOnBothSides } from './troubles.ts';
import { makeUsers, moveUsers } from './users.ts';

const skippedCode = 77;
const maxShownProblems = 30;
const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({
  options: {
    kafka: { type: 'string', default: kafkaVersion },
    partitions: { type: 'string', default: '6' },
    kill: flag,
    compacted: flag,
    recreated: flag,
    unclean: flag,
  },
});
const version = values.kafka;
if (!/^\d+\.\d+\.\d+$/.test(version)) throw new RangeError(`--kafka ${version}: a version looks like 3.9.1`);
if (!/^[1-9]\d*$/.test(values.partitions)) throw new RangeError(`--partitions ${values.partitions}: give a number from 1 on`);
const hasKills = values.kill || values.unclean;
if (hasKills && version !== kafkaVersion)
  throw new RangeError(`--kill and --unclean need the three brokers of Kafka ${kafkaVersion}`);
/** KRaft supports SCRAM users since Kafka 3.5, and ListTransactions exists since 3.0. */
const [hasUsers, hasCopier] = [isAtLeast(version, 3, 5), isAtLeast(version, 3, 0)];
const workMs = Number(process.env['MIRROR_WORK_MS'] ?? 20_000);

const manualCommands = pages
  .filter(({ path }) => path === 'docs/operate/migration.md')
  .flatMap(blocksOf)
  .flatMap(commandsOf)
  .map(({ text }) => text);
const mirrorCommands = manualCommands.filter((text) => text.startsWith('jackdaw mirror '));
assert.equal(mirrorCommands.length, 5, 'the manual has a move in five commands');
const [preview = '', create = '', status = '', promote = '', remove = ''] = mirrorCommands;

const running: RunningSide[] = [];
try {
  installJava();
  const problems = await move(await setStage(running, { version, hasKills }));
  console.log(`Kafka ${version}: ${problems.length} differences`);
  for (const problem of problems.slice(0, maxShownProblems)) console.log(problem);
  process.exitCode = problems.length === 0 ? 0 : 1;
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  for (const { stop } of running.toReversed()) await stop();
}

async function move(stage: Stage): Promise<string[]> {
  await fillSource(stage);
  await runCommand(stage, preview);
  await runCommand(stage, create);
  if (values.recreated) await createAgain(stage, 'returns');
  if (values.unclean) await electUncleanly(stage, 'audit');

  const programs = new Programs(stage.from);
  const copier = hasCopier ? startCopier(stage) : null;
  await sleep(workMs / 2);
  if (copier !== null) await whenCopying(stage, copier);
  if (values.kill) for (const brokerId of [1, 2, 3]) await killOnBothSides(stage, brokerId);
  else await Promise.all([stage.jackdaw.terminate(3), ...(version === kafkaVersion ? [stage.kafka.stopBroker(3)] : [])]);
  await sleep(workMs / 2);
  const ofUsers = manualCommands.filter((text) => text.startsWith('jackdaw user import '));
  const problems = hasUsers ? await moveUsers(stage, ofUsers) : [];
  await runCommand(stage, status);

  const beganMs = performance.now();
  const sent = await programs.stop();
  if (copier !== null) await stopCopier(stage, copier);
  const stoppedMs = performance.now();
  await runCommand(stage, promote);
  const [stopping, promoting] = [stoppedMs - beganMs, performance.now() - stoppedMs].map((ms) => (ms / 1_000).toFixed(1));
  console.log(
    `${sent} records were sent during the copy. The pause: ${stopping} s to stop the programs, ${promoting} s to promote`,
  );
  await runCommand(stage, remove);
  problems.push(...(await compare(stage)));
  if (hasCopier) problems.push(...(await finishCopying(stage)));
  const producer = new Producer(stage.to);
  await producer.send({ topic: 'orders', partition: 0, value: 'written here' });
  await producer.close();
  return [...problems, ...stage.jackdaw.crashes.map(({ name, reason }) => `${name} has ended by itself: ${reason}`)];
}

async function fillSource(stage: Stage): Promise<void> {
  const topics = [
    { name: 'orders', partitions: Number(values.partitions), configs: { 'retention.ms': '86400000' } },
    { name: 'ledger', partitions: 2 },
    { name: 'customers', partitions: 1, configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000' } },
  ];
  await Promise.all([
    ...topics.map((topic) => createAtSource(stage, topic)),
    ...(hasCopier ? [writeNumbers(stage)] : []),
    ...(hasUsers ? [makeUsers(stage)] : []),
    ...(values.compacted ? [compactAtSource(stage, 'prices')] : []),
  ]);
}

async function compare(stage: Stage): Promise<string[]> {
  const whole = [
    'orders',
    'ledger',
    ...(hasCopier ? copierTopics : []),
    ...(values.recreated ? ['returns'] : []),
    ...(values.unclean ? ['audit'] : []),
  ];
  const problems = await Promise.all([
    ...whole.map((topic) => compareBatches(stage, topic)),
    ...['customers', ...(values.compacted ? ['prices'] : [])].map((topic) => compareNewest(stage, topic)),
    ...[group, ...(hasCopier ? [copierGroup] : [])].map((one) => compareOffsets(stage, one)),
    compareDumps(stage, whole),
  ]);
  return problems.flat();
}
