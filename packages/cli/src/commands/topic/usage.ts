/**
 * `jackdaw topic usage`: shows a topic's recent producers and readers, what depends on it, and how far back the brokers can see.
 */
import { describeTopicUsage, type TopicUsage, type TopicUser } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { expectTopic } from '../../find-topic.ts';
import { formatBytes, formatDuration } from '../../input/quantities.ts';
import type { Column } from '../../output/table.ts';
import { coverageWarning, dependentsText } from '../../topic-users.ts';

const columns: readonly Column<TopicUser>[] = [
  { header: 'ROLE', value: (row) => row.role },
  { header: 'KIND', value: (row) => row.kind },
  { header: 'ID', value: (row) => row.clientId ?? row.name },
  { header: 'USER', value: (row) => row.user },
  { header: 'ADDRESS', value: (row) => row.address },
  { header: 'SOFTWARE', value: (row) => row.software },
  { header: 'VERSION', value: (row) => row.version },
  { header: 'RATE', align: 'right', value: ({ bytesPerSecond: rate }) => (rate === null ? null : `${formatBytes(rate)}/s`) },
  { header: 'LAST USE', value: ({ idleMs }) => (idleMs < 2_000 ? 'now' : `${formatDuration(idleMs)} ago`) },
];

const explanations = new Map<TopicUser['kind'], string>([
  ['hidden', "hidden: other users' clients need DESCRIBE on the cluster, and groups need DESCRIBE on the group"],
  ['omitted', 'omitted: a broker had more users than it can keep or list; raise jackdaw.topic.usage.max.bytes to keep more'],
]);

export const command = defineCommand({
  build: (yargs) => yargs.positional('topic', { type: 'string', demandOption: true, describe: 'Name' }),
  run: async ({ topic: name }, context) => {
    const { out } = context;
    const cluster = await context.connect();
    await expectTopic(cluster, name);
    const report = await describeTopicUsage(cluster, [name]);
    const topic = report.topics.get(name);
    if (topic === undefined) {
      const hint = 'see `jackdaw topic list` and `jackdaw cluster health`';
      throw new CommandError('NOT_OBSERVED', `no broker reported the usage of topic "${name}"`, { hint });
    }
    await out.listing({
      rows: topic.users,
      columns,
      name: (row) => row.clientId ?? row.name ?? row.kind,
      document: { ...topic, unreachableBrokers: report.unreachableBrokers },
      whenEmpty: 'the brokers know of no producer or reader',
    });
    if (out.isHumanReadable) {
      for (const [kind, explanation] of explanations) if (topic.users.some((row) => row.kind === kind)) out.note(explanation);
      for (const dependent of topic.dependents) out.line(`needed by ${dependentsText([dependent])}`);
      out.note(observationText(topic));
    }
    const warning = coverageWarning(report);
    if (warning === null) return exitCodes.done;
    out.warn(warning);
    return exitCodes.partial;
  },
});

function observationText({ observedMs }: TopicUsage): string {
  if (observedMs === 0) return 'the topic may have other users, because a broker or a partition is not being observed';
  return `the brokers have observed the topic for the last ${formatDuration(observedMs)}; earlier uses may be missing`;
}
