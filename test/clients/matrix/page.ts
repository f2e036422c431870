/** Generates docs/start/clients.md from the stored results and the client table. */
import type { Client, Outcome, Row, Version } from './client.ts';
import { assignedGroups, plainFeatures } from './features.ts';
import { clients } from './table.ts';

/** A line of the page, which groups consecutive versions with identical outcomes. */
interface Line {
  readonly versions: Version[];
  readonly rows: Row[];
}

export function pageOf(results: readonly Row[]): string {
  const plain = clients.filter(({ features }) => plainFeatures.every((feature) => features.includes(feature)));
  const programs = clients.filter((client) => !plain.includes(client));
  return [
    introduction,
    ...tableOf('client', plain, results),
    '',
    wrappers,
    '## Applications',
    '',
    ...tableOf('program', programs, results),
    '',
    settings,
    '## What is tested',
    '',
    '| | |',
    '|---|---|',
    ...[...plainFeatures, assignedGroups].map(({ title, meaning }) => `| ${title} | ${meaning} |`),
    ...programs.flatMap(({ title, features }) => features.map((one) => `| ${title}: ${one.title} | ${one.meaning} |`)),
    '',
    howToRun,
  ].join('\n');
}

function tableOf(what: string, chosen: readonly Client[], results: readonly Row[]): string[] {
  return [
    `| ${what} | versions | works | last run |`,
    '|---|---|---|---|',
    ...chosen.flatMap((client) => linesOf(client, results).map((line) => markdownOf(client, line))),
  ];
}

function linesOf(client: Client, results: readonly Row[]): Line[] {
  const lines: Line[] = [];
  for (const version of client.versions) {
    const row = results.find((one) => one.client === client.name && one.version === version.version);
    if (row === undefined) continue;
    const last = lines.at(-1);
    if (last !== undefined && isSame(last.rows[0], row)) {
      last.versions.push(version);
      last.rows.push(row);
    } else {
      lines.push({ versions: [version], rows: [row] });
    }
  }
  return lines;
}

function isSame(one: Row | undefined, other: Row): boolean {
  return JSON.stringify(one?.features) === JSON.stringify(other.features);
}

function markdownOf(client: Client, { versions, rows }: Line): string {
  const [first] = rows;
  if (first === undefined) return '';
  const outcomes = client.features.map(({ name, title }) => ({ title, outcome: first.features[name] ?? notTested }));
  const cells = [client.title, versionsOf(versions), worksOf(outcomes), daysOf(rows)];
  return `| ${cells.join(' | ')} |`;
}

const notTested: Outcome = { absent: 'not tested' };

interface Titled {
  readonly title: string;
  readonly outcome: Outcome;
}

function versionsOf(versions: readonly Version[]): string {
  const names = versions.map(({ version }) => version);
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

/** Returns the oldest run date among the rows. */
function daysOf(rows: readonly Row[]): string {
  return rows.map(({ ranOn }) => ranOn).toSorted()[0] ?? '';
}

const introduction = `# Clients

Kafka clients from 2018 to today work with Jackdaw unchanged. Every version in this table was
tested against a cluster of three brokers, with [all features listed below](#what-is-tested) unless the table says otherwise.
`;

const wrappers = `Many clients are built on librdkafka. See the row of confluent-kafka with the same version of librdkafka:

| client | version of librdkafka |
|---|---|
| .NET: Confluent.Kafka | the same minor version as the package, from 1.0 on |
| Node.js: @confluentinc/kafka-javascript, node-rdkafka; Rust: rdkafka | bundled with the package; see its release notes |
| PHP: php-rdkafka; C and C++ | the one installed on the system |
`;

const settings = `## What to configure

Most clients need only the bootstrap servers. For librdkafka's idempotence and transactions, see below.
kafka-python 1.4 and 2.0 do not retry by default. Set \`retries=5\`,
as with Apache Kafka, so that they survive a leader change.

## Idempotence with librdkafka

After \`OUT_OF_ORDER_SEQUENCE_NUMBER\` or a message timeout, librdkafka bumps its producer epoch and resends all
unacknowledged records. No broker can recognize those that it already has, so they are duplicated
([librdkafka#4953](https://github.com/confluentinc/librdkafka/issues/4953)).

Jackdaw avoids the usual trigger: if it rejects a batch with a retriable error, the batches behind it get that error
too. It remembers this for 256 partitions per connection. To rule out the rest, use transactions, or set
\`max.in.flight=1\` and \`message.timeout.ms=0\`.

## Transactions with librdkafka

librdkafka has a bug that can make \`send_offsets_to_transaction\` hang forever when the group coordinator's broker
disappears from the cluster metadata ([librdkafka#5511](https://github.com/confluentinc/librdkafka/issues/5511)). It
affects Apache Kafka too. No data is lost, but the application must be restarted.

To avoid it, Jackdaw keeps listing a stopped broker to librdkafka clients for 60 seconds
(\`jackdaw.fenced.broker.listing.ms\`). Leaders and coordinators still move at once. During that time \`kcat -L\` counts the
stopped broker, and \`list_consumer_groups\` reports an error for it; \`jackdaw broker list\` and other clients show the
real state.

**Set \`metadata.recovery.strategy=none\` on transactional producers.** By default, librdkafka drops all known brokers and
bootstraps again when it believes that all are down, which can expose the same bug. During a rolling restart it can come to
believe that while only one is.

The hang is still possible if the broker stays down for longer and the producer sends no offsets in the meantime. Raise
the setting before long maintenance. A client that overrides both \`client.software.name\` and \`client.software.version\`
must keep \`rdkafka\` in one of them.
`;

const howToRun = `## Run it yourself

\`npm run clients\` tests all clients and writes this page. It installs them into \`~/.cache/jackdaw/clients\` with the package
managers of their languages. Clients that this machine cannot run are skipped, and keep their last result.

\`\`\`sh
npm run clients -- --only java --versions 3.7.2 --quick
BOOTSTRAP=localhost:9092 npm run clients -- --only kafkajs   # another cluster, such as Apache Kafka, to compare
\`\`\`
`;
