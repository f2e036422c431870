/**
 * Generates two pages from the stored results and the client table: docs/start/clients.md, which summarizes each client, and
 * docs/internals/client-matrix.md, which has every version.
 */
import type { Client, Outcome, Row } from './client.ts';
import { assignedGroups, plainFeatures } from './features.ts';
import { clients } from './table.ts';

const libraries = clients.filter(({ features }) => plainFeatures.every((feature) => features.includes(feature)));
const programs = clients.filter((client) => !libraries.includes(client));

/** Returns the text of each page, keyed by its path in the repository. */
export function pagesOf(results: readonly Row[]): ReadonlyMap<string, string> {
  return new Map([
    ['docs/start/clients.md', summaryPageOf(results)],
    ['docs/internals/client-matrix.md', matrixPageOf(results)],
  ]);
}

function summaryPageOf(results: readonly Row[]): string {
  return [
    introduction,
    ...summaryTableOf('client', libraries, results),
    '',
    wrappers,
    '## Applications',
    '',
    ...summaryTableOf('application', programs, results),
    '',
    settings,
  ].join('\n');
}

function matrixPageOf(results: readonly Row[]): string {
  return [
    matrixIntroduction,
    '## Clients',
    '',
    ...matrixTableOf('client', libraries, results),
    '',
    '## Applications',
    '',
    ...matrixTableOf('application', programs, results),
    '',
    '## What is tested',
    '',
    '| feature | test |',
    '|---|---|',
    ...[...plainFeatures, assignedGroups].map(({ title, meaning }) => `| ${title} | ${meaning} |`),
    ...programs.flatMap(({ title, features }) => features.map((one) => `| ${title}: ${one.title} | ${one.meaning} |`)),
    '',
  ].join('\n');
}

/** One row per client, with all of its tested versions and the outcome of the newest. */
function summaryTableOf(what: string, chosen: readonly Client[], results: readonly Row[]): string[] {
  const hasGroupColumn = chosen === libraries;
  const rows = chosen.flatMap((client) => {
    const tested = linesOf(client, results).flat();
    return tested.length === 0 ? [] : [[...cellsOf(client, tested), ...(hasGroupColumn ? [assignedGroupsOf(tested)] : [])]];
  });
  const groupHeading = hasGroupColumn ? ['`group.protocol=consumer` (KIP-848)'] : [];
  return tableOf([what, 'tested versions', 'Jackdaw', 'works in the newest', ...groupHeading], rows);
}

/** Names the versions that work in a group of the new protocol. */
function assignedGroupsOf(rows: readonly Row[]): string {
  const working = rows.filter(({ features }) => features[assignedGroups.name] === 'works');
  if (working.length > 0) return versionsOf(working);
  return rows.some(({ features }) => assignedGroups.name in features) ? 'none' : 'not tested';
}

function matrixTableOf(what: string, chosen: readonly Client[], results: readonly Row[]): string[] {
  const rows = chosen.flatMap((client) => linesOf(client, results).map((line) => cellsOf(client, line)));
  return tableOf([what, 'versions', 'Jackdaw', 'works'], rows);
}

function tableOf(header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [lineOf(header), `|${'---|'.repeat(header.length)}`, ...rows.map(lineOf)];
}

/** Groups consecutive versions that had identical outcomes with the same release. Each group is a line of the matrix. */
function linesOf(client: Client, results: readonly Row[]): Row[][] {
  const lines: Row[][] = [];
  for (const { version } of client.versions) {
    const row = results.find((one) => one.client === client.name && one.version === version);
    if (row === undefined) continue;
    const last = lines.at(-1);
    if (last !== undefined && isSame(last[0], row)) last.push(row);
    else lines.push([row]);
  }
  return lines;
}

function isSame(one: Row | undefined, other: Row): boolean {
  return one?.release === other.release && JSON.stringify(one.features) === JSON.stringify(other.features);
}

/** The client, its versions, the releases that they were tested with, and the outcome of the last version. */
function cellsOf(client: Client, rows: readonly Row[]): string[] {
  const outcomes = client.features.map(({ name, title }) => ({ title, outcome: rows.at(-1)?.features[name] ?? notTested }));
  const releases = new Set(rows.map(({ release }) => release));
  return [client.title, versionsOf(rows), [...releases].join(', '), worksOf(outcomes)];
}

const notTested: Outcome = { absent: 'not tested' };

interface Titled {
  readonly title: string;
  readonly outcome: Outcome;
}

function versionsOf(rows: readonly Row[]): string {
  const names = rows.map(({ version }) => version);
  return names.length > 4 ? `${names[0]} to ${names.at(-1)} (${names.length} versions)` : names.join(', ');
}

function worksOf(outcomes: readonly Titled[]): string {
  const working = outcomes.filter(({ outcome }) => outcome === 'works');
  if (working.length === outcomes.length) return 'everything';
  return `${working.length === 0 ? 'nothing' : 'everything except'} ${reasonsOf(outcomes)}`;
}

/** Formats the features that do not work, grouped by reason. */
function reasonsOf(outcomes: readonly Titled[]): string {
  const byReason = new Map<string, string[]>();
  for (const { title, outcome } of outcomes) {
    if (outcome === 'works') continue;
    const reason = 'absent' in outcome ? outcome.absent : `**fails**: ${outcome.fails}`;
    byReason.set(reason, [...(byReason.get(reason) ?? []), title]);
  }
  const texts = [...byReason].map(([reason, titles]) => `${titles.join(', ')} (${reason})`);
  return texts.join('; ').replaceAll('|', '\\|').replaceAll('\n', ' ');
}

const introduction = `# Clients

Kafka clients from 2018 to today work with Jackdaw unchanged, and most need only the bootstrap servers.
[Getting started](getting-started.md) has programs in Node.js, Python and Java.

Each version below was tested against three brokers of the Jackdaw release in its row. The column *works in the newest*
describes the client's newest tested version. There, *everything* means every compression codec, headers, idempotence,
transactions, consumer groups, offset lookups and the admin API. The
[client matrix](../internals/client-matrix.md) has the results of the older versions, and lists the tests for
clients and for applications.
`;

const wrappers = `Clients that wrap librdkafka, such as Confluent.Kafka for .NET and php-rdkafka, should behave like the
release of Python's confluent-kafka that has the same version of librdkafka. From 1.0 on, Confluent.Kafka has the same minor
version as its librdkafka. PHP, C and C++ programs use the librdkafka that is installed on the system.
`;

const settings = `## Which Node.js client to choose

**For production, we recommend \`@confluentinc/kafka-javascript\`.** It is maintained, it has an API like that of kafkajs, and
it recovers from every measured fault with its default settings. It is built on [librdkafka](#librdkafka), so it needs a native
module.

If you need pure JavaScript, or use NestJS, choose kafkajs. Our examples use it because it installs anywhere, but it has had no
release since 2023.

## Settings to change

When a broker is killed, the cluster elects new leaders and coordinators in under a second. With
[thousands of partitions](../reference/performance.md#many-partitions), the quiet ones can take longer.
[Whether your application continues](../reference/client-failover.md) depends on its library. Jackdaw
[works around](../reference/client-workarounds.md) several client bugs, and the settings below cover the rest. Libraries that
use \`acks=1\` by default need no setting for that, because Jackdaw
[treats it like \`acks=all\`](../reference/reliability.md#writes-with-acks1).

### kafkajs and NestJS

- **Write to only one partition in each \`send\` or \`sendBatch\`.** Pass a single message, or messages with the same \`key\` or
  \`partition\`. Otherwise kafkajs can report success without having written some of them when a broker fails. It can do so at
  every leader change if the producer is idempotent or transactional, if it uses \`acks: 0\`, or if the topic validates its
  records. Its retries can also repeat records, even within a transaction.
- **Subscribe with \`fromBeginning: true\`.** Otherwise, in a partition without a committed offset, the consumer skips the
  records that arrive while it rejoins its group.
- **To commit after each message, pass \`autoCommitThreshold: 1\` to \`run\`.** Do not call \`commitOffsets\` in the handler,
  because it retries a dead coordinator for 45 s or longer.
- **Set \`maxWaitTimeInMs: 1000\` for shorter pauses.** When the list of brokers changes, kafkajs waits for its slowest fetch.
- **Do not run more members than partitions.** A member without partitions crashes when its coordinator fails, and its group may
  then wait for the session timeout.

### @platformatic/kafka

If a killed broker's partitions move to several brokers, the consumer's stream throws. Consume again when that happens, and
commit messages yourself, because the library's automatic commits include messages that you have not received yet. A message can
arrive twice, so make \`handle\` idempotent.

\`\`\`js
const options = { topics: ['orders'], mode: 'committed', fallbackMode: 'earliest', autocommit: false };
for (;;) {
  try {
    for await (const message of await consumer.consume(options)) {
      await handle(message);
      await message.commit();
    }
  } catch (error) {
    console.error(error);
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}
\`\`\`

Use version 2.15 for \`read_committed\` consumers, because 1.35 can deliver aborted records. Give a transactional producer the
options \`producerId: -1n\` and \`producerEpoch: -1\`, or it fails with \`PRODUCER_FENCED\` when your program restarts.

### kafka-go

- **Set \`RequiredAcks: kafka.RequireAll\` on a \`Writer\`.** By default it waits for no acknowledgement, and loses records in
  every leader change. Retry a write that returns an error.
- **Set \`CommitInterval: time.Second\` on a \`Reader\`.** By default, \`ReadMessage\` commits each message, and returns an
  error if the group's coordinator has stopped.

### sarama and kafka-python

With sarama, set \`Config.Version\` to \`V0_11_0_0\` or later, and raise \`Producer.Retry.Max\`, because the default retries
last only 0.3 s. With kafka-python 2.0 and older, set \`retries=5\`, because they do not retry by default.

### librdkafka

**Idempotence does not rule out duplicates.** After a message timeout or \`OUT_OF_ORDER_SEQUENCE_NUMBER\`, librdkafka resends
its unacknowledged records under a new producer epoch
([librdkafka#4953](https://github.com/confluentinc/librdkafka/issues/4953)). Jackdaw avoids the usual cause. To rule out the
others, use transactions, or set \`max.in.flight=1\` and \`message.timeout.ms=0\`.

**Set \`metadata.recovery.strategy=none\` on transactional producers.** Otherwise \`send_offsets_to_transaction\` can hang
forever after a rolling restart ([librdkafka#5511](https://github.com/confluentinc/librdkafka/issues/5511)). It can also hang if
the group's coordinator disappears from the metadata, so Jackdaw lists a stopped broker for another 60 seconds. Before a longer
downtime, raise that time with a command such as \`jackdaw broker config set default jackdaw.fenced.broker.listing.ms=1h\`, and
unset it afterwards.

**In a lag monitor, read offsets with a consumer's \`committed\` call.** The admin client's \`list_consumer_group_offsets\` can
abort the process if its request times out.

**In .NET, call \`GetMetadata\` before each \`ListConsumerGroupsAsync\`.** Confluent.Kafka 2.15 crashes if a broker in its
cached list does not respond, which can still happen if one fails during the listing. Give \`SendOffsetsToTransaction\` a
timeout of at least 10 s, so that it has time to reconnect.

Do not override \`client.software.name\`, by which the brokers recognize these clients.

## When a machine goes silent

A machine that loses power or its network leaves its connections open. The cluster
[elects new leaders](../operate/sick-brokers.md) within seconds, but most clients first wait for their requests to time out,
which can take a minute or more. These client settings shorten [that pause](../../bench/sick-broker.md):

- **Java:** \`request.timeout.ms=5000\` and \`socket.connection.setup.timeout.ms=2000\`.
- **librdkafka:** \`socket.timeout.ms=5000\` and \`socket.connection.setup.timeout.ms=2000\`. Leave \`retries\` above 0, because
  the healthy brokers reject one write to make the client look up the new leaders.
- **kafkajs:** \`requestTimeout: 5000\` on the client, \`metadataMaxAge: 3000\` on producers and consumers, and
  \`maxWaitTimeInMs: 1000\` on consumers. A timeout does not make kafkajs look for a new leader, but \`metadataMaxAge\` does.
- **franz-go:** \`RequestTimeoutOverhead\` and \`DialTimeout\` of 2 s, \`ProduceRequestTimeout\` of 3 s, and \`FetchMaxWait\`
  and \`MetadataMinAge\` of 1 s.

If a request can take longer than these timeouts while your cluster is healthy, choose higher values. A request that times out
is sent again, so enable idempotence on producers to avoid duplicates.
`;

const matrixIntroduction = `# The client matrix

The result of every tested client version against three brokers, and the Jackdaw release that they ran.
[Clients](../start/clients.md) summarizes it.

\`npm run clients\` tests all clients and writes both pages, as does the \`weekly_clients\` suite. It installs them into
\`~/.cache/jackdaw/clients\`. Clients that the machine cannot run are skipped, and keep their last result.

\`\`\`sh
npm run clients -- --only java --versions 3.7.2 --quick
BOOTSTRAP=localhost:9092 npm run clients -- --only kafkajs
\`\`\`

\`BOOTSTRAP\` runs the clients against another cluster, such as Apache Kafka, for comparison.
`;
