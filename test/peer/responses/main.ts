/**
 * Sends the same requests to a real Apache Kafka and to Jackdaw, in every version of every API that Jackdaw supports, and
 * compares the responses field by field.
 *
 *     node dist/test/peer/responses/main.js [WORD…]      only the APIs whose name contains one of the words
 *     … --acls                                         with ACLs, from clients with different permissions
 *
 * Exits with 0 if the responses match apart from the known differences, with 1 if they do not, and with 77 if skipped.
 */
import { ApiKey } from '@jackdaw/protocol';
import { kafkaVersion } from '../java.ts';
import { MissingProgramError } from '../missing-program.ts';
import { startJackdaw, startKafka, type RunningSide } from './clusters.ts';
import { Comparison, type Found } from './comparison.ts';
import { aclSettings, createIdentityAcls, identities } from './identities.ts';
import type { Question } from './question.ts';
import { clusterQuestions } from './questions/cluster.ts';
import { consumerGroupQuestions } from './questions/consumer-groups.ts';
import { groupConfigQuestions } from './questions/group-configs.ts';
import { groupQuestions } from './questions/groups.ts';
import { recordQuestions } from './questions/records.ts';
import { shareGroupQuestions } from './questions/share-groups.ts';
import { shareStateQuestions } from './questions/share-states.ts';
import { prepareTelemetry, telemetryQuestions } from './questions/telemetry.ts';
import { streamsGroupQuestions } from './questions/streams-groups.ts';
import { missingBrokerQuestions, topicQuestions } from './questions/topics.ts';
import { knownDifferences, knownAuthorizationDifferences } from './known-differences.ts';
import { isKnown, report } from './report.ts';
import { prepare, whenGone } from './world.ts';

const skippedCode = 77;
/** The broker that is stopped at the end. It leads no partition that the requests use. */
const leaving = 3;

const hasAcls = process.argv.includes('--acls');
const apiFilters = process.argv.slice(2).flatMap((filter) => (filter.startsWith('-') ? [] : [filter.toLowerCase()]));
const running: RunningSide[] = [];
const stopAll = (): Promise<unknown> => Promise.all(running.splice(0).map(({ stop }) => stop()));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => void stopAll().finally(() => process.exit(1)));

/** All test requests in order. Later ones depend on the state that earlier ones leave. */
const allQuestions = [
  ...topicQuestions,
  ...groupQuestions,
  ...recordQuestions,
  ...clusterQuestions,
  ...consumerGroupQuestions,
  ...shareGroupQuestions,
  ...shareStateQuestions,
  ...groupConfigQuestions,
  ...telemetryQuestions,
  ...streamsGroupQuestions,
];

/** APIs whose effects would disturb the other requests. The transaction, quorum and feature tests cover them instead. */
const testedElsewhere: ReadonlySet<string> = new Set(['WriteTxnMarkers', 'UpdateFeatures', 'AddRaftVoter', 'RemoveRaftVoter']);

try {
  process.exitCode = hasAcls ? await runWithAcls() : await run();
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  await stopAll();
}

async function run(): Promise<number> {
  const [kafka, jackdaw] = [await startKafka(running), await startJackdaw(running)];
  await Promise.all([prepare(kafka), prepare(jackdaw)]);
  await Promise.all([prepareTelemetry(kafka), prepareTelemetry(jackdaw)]);
  const comparison = new Comparison(kafka, jackdaw);
  await comparison.ask(chosen(allQuestions));
  await Promise.all(running.map(({ stopBroker }) => stopBroker(leaving)));
  await Promise.all([whenGone(kafka, leaving), whenGone(jackdaw, leaving)]);
  await comparison.ask(chosen(missingBrokerQuestions));
  const isWhole = apiFilters.length === 0;
  const unasked = isWhole ? (await comparison.unasked()).filter((name) => !testedElsewhere.has(name)) : [];
  for (const name of unasked) console.log(`${name} is served, and no question is about it`);
  const hasDifferences = report(comparison, { kafkaVersion, isWhole });
  return hasDifferences || unasked.length > 0 ? 1 : 0;
}

/** Sends all requests as each identity, in the newest versions. DeleteAcls is skipped, because it would change the ACLs. */
async function runWithAcls(): Promise<number> {
  const [kafka, jackdaw] = [await startKafka(running, aclSettings), await startJackdaw(running, aclSettings)];
  const sides = [kafka, jackdaw] as const;
  await Promise.all(sides.map(prepare));
  await Promise.all(sides.map(prepareTelemetry));
  await Promise.all(sides.map(createIdentityAcls));
  const questions = allQuestions.filter(({ request: { key } }) => key !== ApiKey.DeleteAcls || apiFilters.length > 0);
  const found: Found[] = [];
  let answers = 0;
  for (const { name, address } of identities) {
    const [theirs, ours] = [kafka.from(address), jackdaw.from(address)];
    const comparison = new Comparison(theirs, ours, false);
    await comparison.ask(chosen(questions));
    found.push(...comparison.found.map((one) => ({ ...one, identity: name })));
    answers += comparison.answers;
    for (const side of [theirs, ours]) side.close();
  }
  // Some requests are denied here before their known differences can occur, so those are allowed but not required.
  const others = found.filter((one) => !isKnown(one, knownDifferences));
  return report(
    { found: others, answers },
    { kafkaVersion, isWhole: apiFilters.length === 0, expected: knownAuthorizationDifferences },
  )
    ? 1
    : 0;
}

function chosen(questions: readonly Question[]): Question[] {
  return questions.filter(
    ({ request }) => apiFilters.length === 0 || apiFilters.some((filter) => request.name.toLowerCase().includes(filter)),
  );
}
