/**
 * Runs the payment retry programs from docs/build/retries.md, in three languages, while brokers are killed with SIGKILL.
 *
 *   node dist/test/faults/payments/main.js [--kills 12] [--calm-seconds 6] [--only kafkajs,python,java] [--keep]
 *
 * The three brokers are killed in turn, which covers every leader and coordinator. Redelivery delays are printed but not
 * checked. Exits with 0 if nothing was early, lost or duplicated, with 1 otherwise, and with 77 if Python or Java is missing
 * and the rest passed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { fetchOffsets, listOffsets, listScheduledRecords, Producer, type Cluster } from '@jackdaw/client';
import type { LaunchCommand } from '@jackdaw/harness';
import { retryUntil } from '@jackdaw/harness';
import { MissingProgramError } from '../../peer/missing-program.ts';
import { FaultCluster } from '../cluster.ts';
import { Billing, delaysMs, topicsOf } from './billing.ts';
import { faultsOf, missingIn, redeliveriesOf, type Redelivery } from './ledger.ts';
import { install, languages, writeProgram, type Language } from './programs.ts';

const { values } = parseArgs({
  options: {
    kills: { type: 'string', default: '12' },
    'calm-seconds': { type: 'string', default: '6' },
    only: { type: 'string', default: languages.join(',') },
    keep: { type: 'boolean', default: false },
  },
});
const kills = Number(values.kills);
const calmMs = Number(values['calm-seconds']) * 1_000;
const chosen = languages.filter((language) => values.only.split(',').includes(language));
if (!Number.isInteger(kills) || kills < 0 || !(calmMs >= 0) || chosen.length < values.only.split(',').length) {
  throw new RangeError(`--kills and --calm-seconds take numbers, and --only some of ${languages.join(',')}`);
}
const paymentEveryMs = 250;
/** The maximum number of unfinished payments per program. This backpressure reduces the load on a slow machine. */
const maxOpen = 20;
const timeoutMs = 180_000;
const skippedCode = 77;

/** The period from a broker's kill until it is back in sync. */
interface FailOver {
  readonly fromMs: number;
  readonly untilMs: number;
}

function installAll(directory: string): Map<Language, LaunchCommand> {
  const commands = new Map<Language, LaunchCommand>();
  for (const language of chosen) {
    try {
      commands.set(language, install(language, directory));
    } catch (error) {
      if (!(error instanceof MissingProgramError)) throw error;
      console.log(`SKIPPED: ${language}: ${error.message}; ${error.hint}`);
    }
  }
  return commands;
}

/** Creates the topics as the manual does, but with shorter delays. */
async function createTopics(cluster: FaultCluster, language: Language): Promise<void> {
  const { payments, retry, dead } = topicsOf(language);
  await cluster.createTopic(payments, { partitions: 1 });
  await cluster.createTopic(dead, { partitions: 1, configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const configs = {
    'jackdaw.retry.to': payments,
    'jackdaw.retry.delays': delaysMs.join(),
    'jackdaw.retry.dead.letter.topic': dead,
  };
  await cluster.createTopic(retry, { partitions: 1, configs });
}

async function sendOne(producer: Producer, { language, ledger }: Billing): Promise<void> {
  const value = String(ledger.sent++);
  await producer.send({ topic: topicsOf(language).payments, key: value, value });
}

async function sendUntil(signal: AbortSignal, producer: Producer, billing: Billing): Promise<void> {
  const { ledger } = billing;
  while (!signal.aborted) {
    if (ledger.sent - ledger.paid.length - ledger.deadLetters.length < maxOpen) await sendOne(producer, billing);
    await sleep(paymentEveryMs);
  }
}

/** Returns true once no record is pending, the program has committed all redeliveries, and the verifier has read everything. */
async function isSettled(client: Cluster, billing: Billing): Promise<true | undefined> {
  if (missingIn(billing.ledger).length > 0) return undefined;
  const topics = topicsOf(billing.language);
  const committed = await fetchOffsets(client, `billing-${billing.language}`);
  const waiting = await listScheduledRecords(client, { topic: topics.retry, limit: 1 });
  const ends = await listOffsets(
    client,
    Object.values(topics).map((topic) => ({ topic, partition: 0, at: 'latest' })),
  );
  const isRead = ends.every(({ topic, offset }) => billing.position(topic) >= offset);
  return (isRead && waiting.length === 0 && committed[0]?.offset === ends[0]?.offset) || undefined;
}

async function killInTurn(cluster: FaultCluster, billings: readonly Billing[]): Promise<FailOver[]> {
  const failOvers: FailOver[] = [];
  for (let kill = 0; kill < kills; kill++) {
    await sleep(calmMs);
    const nodeId = cluster.nodeIds[kill % cluster.nodeIds.length] ?? 1;
    const fromMs = Date.now();
    await cluster.kill(nodeId);
    await sleep(1_000);
    cluster.start(nodeId);
    for (const { language } of billings) await cluster.waitForIsrFull(topicsOf(language).retry, timeoutMs);
    for (const topic of ['__consumer_offsets', '__transaction_state']) await cluster.waitForIsrFull(topic, timeoutMs);
    failOvers.push({ fromMs, untilMs: Date.now() });
    console.log(`broker ${nodeId} killed, and in sync again after ${Date.now() - fromMs} ms`);
  }
  await sleep(calmMs);
  return failOvers;
}

function latenessText(returns: readonly Redelivery[]): string {
  const late = returns.map(({ dueMs, back }) => back.readMs - dueMs).toSorted((one, other) => one - other);
  const at = (share: number): number | undefined => late[Math.ceil(share * late.length) - 1];
  return late.length === 0 ? 'none' : `${late.length} late by p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, at most ${at(1)} ms`;
}

/** Prints a program's results and returns whether it met all guarantees. */
function report({ language, ledger }: Billing, failOvers: readonly FailOver[]): boolean {
  const faults = faultsOf(ledger);
  const returns = redeliveriesOf(ledger);
  const isHit = ({ failedMs, back }: Redelivery): boolean =>
    failOvers.some(({ fromMs, untilMs }) => failedMs <= untilMs && back.readMs >= fromMs);
  const { sent, paid, deadLetters, restarts } = ledger;
  console.log(`${language}: ${sent} payments, ${paid.length} paid, ${deadLetters.length} dead letters, ${restarts} restarts`);
  console.log(`  retries outside fail-overs: ${latenessText(returns.filter((one) => !isHit(one)))}`);
  console.log(`  retries in fail-overs:      ${latenessText(returns.filter(isHit))}`);
  for (const fault of faults.slice(0, 20)) console.log(`  FAILED: ${fault}`);
  if (faults.length === 0) console.log('  nothing early, nothing lost, nothing twice');
  return faults.length === 0;
}

async function run(cluster: FaultCluster, billings: readonly Billing[]): Promise<boolean> {
  const client = await cluster.client();
  const whenSettled = (billing: Billing): Promise<true> =>
    retryUntil(`the end of the payments of ${billing.language}`, () => isSettled(client, billing), { timeoutMs });
  const producer = new Producer(client);
  // Wait for one payment per program, to be sure that it has started.
  for (const billing of billings) await sendOne(producer, billing);
  await Promise.all(billings.map(whenSettled));
  const ending = new AbortController();
  const [failOvers] = await Promise.all([
    killInTurn(cluster, billings).finally(() => ending.abort()),
    ...billings.map((billing) => sendUntil(ending.signal, producer, billing)),
  ]);
  const settled = await Promise.allSettled(billings.map(whenSettled));
  const problems = [
    ...settled.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : [])),
    ...cluster.crashes.map(({ name, reason }) => `${name} ended by itself: ${reason}`),
  ];
  for (const problem of problems) console.log(`FAILED: ${problem}`);
  await producer.close();
  return billings.filter((billing) => !report(billing, failOvers)).length + problems.length === 0;
}

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-payments-'));
const commands = installAll(directory);
let hasPassed = commands.size === 0;
if (commands.size > 0) {
  const cluster = await FaultCluster.start({ directory });
  const billings: Billing[] = [];
  try {
    for (const [language, command] of commands) {
      await createTopics(cluster, language);
      writeProgram(language, directory, cluster.bootstrap);
      const outputFile = join(directory, `${language}.log`);
      billings.push(new Billing(language, { command, client: await cluster.client(), outputFile }));
    }
    hasPassed = await run(cluster, billings);
  } finally {
    await Promise.all(billings.map((billing) => billing.close()));
    await cluster.stopAll('SIGKILL');
    if (!hasPassed || values.keep) console.log(`the programs, their output and that of the brokers: ${directory}`);
  }
}
if (hasPassed && !values.keep) rmSync(directory, { recursive: true, force: true });
process.exitCode = !hasPassed ? 1 : commands.size < chosen.length ? skippedCode : 0;
