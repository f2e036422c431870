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

const settings = `## Settings to change

[Surviving a failover](failover.md) says which Node.js client we recommend, and what each client needs when a broker fails.

- With kafka-python 1.4 and 2.0, set \`retries=5\`. These versions do not retry by default, so a leader change would fail
  their writes.
- With kafkajs, write to only one partition of one topic in each call of \`send\` or \`sendBatch\`: pass a single message, or
  messages that all have the same \`key\` or the same \`partition\`. This applies to idempotent and transactional producers too.
  If a call writes to several partitions and a leader changes, kafkajs can report success without having written some of the
  records, because its retry skips the brokers that have already responded, even if one of them is the new leader.
- With @platformatic/kafka, add \`producerId: -1n\` and \`producerEpoch: -1\` to the options of a transactional producer.
  Otherwise it fails with \`PRODUCER_FENCED\` when your program restarts with the same transactional id, on Apache Kafka too.
- With @platformatic/kafka, use version 2.15 for \`read_committed\` consumers, because 1.35 can deliver aborted records to them.
- With sarama, set \`Config.Version\` to \`V0_11_0_0\` or later.
- With librdkafka, set \`metadata.recovery.strategy=none\` on transactional producers, for the reason
  [below](#transactions-with-librdkafka).

## When a machine goes silent

A machine that loses power or its network leaves its connections open. The cluster
[elects new leaders](../operate/sick-brokers.md) within seconds, but most clients first wait for their requests to time out,
which can take a minute or more. These client settings shorten [that pause](../../bench/sick-broker.md):

- **Java:** \`request.timeout.ms=5000\` and \`socket.connection.setup.timeout.ms=2000\`.
- **librdkafka:** \`socket.timeout.ms=5000\` and \`socket.connection.setup.timeout.ms=2000\`.
- **kafkajs:** \`requestTimeout: 5000\` on the client, \`metadataMaxAge: 3000\` on producers and consumers, and
  \`maxWaitTimeInMs: 1000\` on consumers. A timeout does not make kafkajs look for a new leader, but \`metadataMaxAge\` does.
- **franz-go:** \`RequestTimeoutOverhead\` and \`DialTimeout\` of 2 s, \`ProduceRequestTimeout\` of 3 s, and \`FetchMaxWait\` and
  \`MetadataMinAge\` of 1 s.

If a request can take longer than these timeouts while your cluster is healthy, choose higher values. A request that times out
is sent again, so enable idempotence on producers to avoid duplicates. With librdkafka, idempotence alone
[does not rule them out](#idempotence-with-librdkafka).

With librdkafka, also leave \`retries\` above 0. After a machine goes silent, each healthy broker rejects the client's next write
or fetch with \`NOT_LEADER_OR_FOLLOWER\` and disconnects producers, to make the client look up the new leaders. The broker has
not stored a write that it rejects in this way, so retrying that write does not duplicate or reorder records.

## Idempotence with librdkafka

librdkafka can write duplicates even with idempotence enabled. After \`OUT_OF_ORDER_SEQUENCE_NUMBER\` or a message timeout,
it starts its sequence numbers afresh under a new producer epoch, and resends all unacknowledged records. A broker that has
already stored some of them cannot recognize them ([librdkafka#4953](https://github.com/confluentinc/librdkafka/issues/4953)).

The usual cause is a batch that fails with a retriable error, which makes the batches behind it appear to be out of order.
Jackdaw avoids that case by giving the later batches the same retriable error. To rule out duplicates in the other cases too, use
transactions, or set \`max.in.flight=1\` (one request at a time) and \`message.timeout.ms=0\` (never give up on a record).

## Transactions with librdkafka

librdkafka has a bug that can make \`send_offsets_to_transaction\` hang forever when the group coordinator's broker
disappears from the cluster metadata ([librdkafka#5511](https://github.com/confluentinc/librdkafka/issues/5511)). It
affects Apache Kafka too. No data is lost, but the application must be restarted.

**Set \`metadata.recovery.strategy=none\` on transactional producers.** By default, librdkafka drops all known brokers and
bootstraps again when it believes that all are down, which can trigger the bug. That can happen during a rolling
restart, even though only one broker is down at a time.

Jackdaw [works around](../reference/client-workarounds.md) the bug in the common cases, in ways that you may notice:

- **A broker stays in the metadata for 60 seconds after it stops**, for all librdkafka clients except .NET's. During that time,
  \`kcat -L\` counts the stopped broker, and \`list_consumer_groups\` reports an error for it.
- **A producer that seems to hang is disconnected.** In the 15 minutes after a broker
  [goes silent](#when-a-machine-goes-silent), Jackdaw disconnects any librdkafka producer that has not ended its transaction 3 s
  after calling \`send_offsets_to_transaction\`. The producer reconnects, and its transaction continues.
- **A producer that hangs after a restart is disconnected.** In the 15 minutes after a broker starts or stops, this happens if its
  offsets have not reached the group coordinator within 3 s.
- **A .NET producer that seems to hang is disconnected after a broker stops or restarts, too.**
  Give \`SendOffsetsToTransaction\` a timeout of at least 10 s, so that it has time to reconnect and finish.

A producer can still hang if a broker stays down, and the producer sends no offsets in the 60 seconds for which that broker stays
in the metadata. So before maintenance, keep stopped brokers listed for longer than the downtime that you expect. For an hour, run
\`jackdaw broker config set default jackdaw.fenced.broker.listing.ms=3600000\`. Afterwards, restore the default with
\`jackdaw broker config unset default jackdaw.fenced.broker.listing.ms\`.

The brokers recognize librdkafka by the text \`rdkafka\` in \`client.software.name\` or \`client.software.version\`. If you
override both, keep that text in one of them.

## Group listings in .NET

If a broker does not respond to \`ListConsumerGroupsAsync\`, a memory bug in Confluent.Kafka 2.15 kills your process.
**Call \`GetMetadata\` before each listing**, so that the client does not send the request to a broker that has stopped. Otherwise
the client uses a cached list of brokers, which can be five minutes old. Even with that call, the process can crash if a broker
goes silent, or stops during the listing.

When a broker leaves or returns, Jackdaw closes the connections on which a .NET client has listed groups, to make the client
refresh its list of brokers. Your error handler may then see \`Local_AllBrokersDown\` although the cluster is up. Jackdaw
recognizes .NET clients by their \`client.software.name\`, \`confluent-kafka-dotnet\`, so do not override it.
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
