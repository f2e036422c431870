/**
 * `jackdaw queue create`: creates a queue's topics and configures its share group.
 */
import {
  checkNewQueueName,
  createQueue,
  orderKey,
  partitionsKey,
  queueNames,
  rateIntervalKey,
  rateLimitKey,
  replicationFactorKey,
} from '@jackdaw/client';
import type { InspectedQueue, QueueResource } from '@jackdaw/client';
import { dedupUntilFinishedKey, dedupWindowKey } from '@jackdaw/protocol';
import { defineCommand } from '../../command.ts';
import { expectTopic } from '../../find-topic.ts';
import { flag, integer } from '../../input/options.ts';
import { formatBytes, formatDuration } from '../../input/quantities.ts';
import type { Output } from '../../output/output.ts';
import { settingOptions, settingsOf } from '../../queue/setting-options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'The name of the queue, its topic and its group' })
      .option('partitions', {
        ...integer('partitions', 'The number of partitions; default the broker’s num.partitions', { min: 1, max: 200_000 }),
        alias: 'p',
      })
      .option('replication-factor', {
        ...integer(
          'replication-factor',
          'The replication factor; default 3 or the number of brokers, or default.replication.factor if set',
          {
            min: 1,
            max: 32_767,
          },
        ),
        alias: 'r',
      })
      .options(settingOptions)
      .option('dry-run', flag('Validate without creating')),
  run: async (args, context) => {
    const { name, 'dry-run': isDryRun } = args;
    checkNewQueueName(name);
    const options = {
      partitions: args.partitions,
      replicationFactor: args['replication-factor'],
      ...settingsOf(args),
      isOrdered: args.ordered === true ? true : undefined,
    };
    const cluster = await context.connect();
    const queue = await createQueue(cluster, name, options, { isDryRun });
    if (!isDryRun) await expectTopic(cluster, queueNames(name).topic);
    const statusOf = ({ exists }: QueueResource): string => (exists ? 'exists' : isDryRun ? 'valid' : 'created');
    await context.out.listing({
      rows: queue.resources.toReversed(),
      columns: [
        { header: 'NAME', value: (row) => row.name },
        { header: 'TYPE', value: (row) => row.type },
        { header: 'ROLE', value: (row) => row.role },
        { header: 'STATUS', value: statusOf, tone: (row) => (row.exists ? 'plain' : 'good') },
        { header: 'SETTINGS', value: summaryOf },
      ],
      name: (row) => row.name,
      data: (row) => ({
        name: row.name,
        type: row.type,
        role: row.role,
        status: statusOf(row),
        settings: new Map(row.settings.map(({ key }) => [key, row.actual.get(key)])),
      }),
    });
    printCaveats(context.out, queue, isDryRun);
  },
});

function summaryOf({ type, role, actual }: QueueResource): string {
  const time = (key: string): string => (Number(actual.get(key)) < 0 ? 'forever' : formatDuration(Number(actual.get(key))));
  if (type === 'topic') {
    const layout = `partitions ${actual.get(partitionsKey)}, replicas ${actual.get(replicationFactorKey)}`;
    const ids = role === 'jobs' && Number(actual.get(dedupWindowKey)) > 0 ? `, id window ${time(dedupWindowKey)}` : '';
    const unique = actual.get(dedupUntilFinishedKey) === 'true' ? ', unique until finished' : '';
    return role === 'jobs' || role === 'dead letters' ? `${layout}, retention ${time('retention.ms')}${ids}${unique}` : layout;
  }
  const mode = actual.get('share.release.backoff.mode') ?? 'off';
  const upTo = mode === 'exponential' ? ` to ${time('share.release.backoff.max.ms')}` : '';
  const backoff = mode === 'off' ? 'no backoff' : `backoff ${time('share.release.backoff.ms')}${upTo}`;
  const order = actual.get(orderKey) === 'key' ? ', ordered' : '';
  const rate =
    Number(actual.get(rateLimitKey)) > 0
      ? `, rate limit ${actual.get(rateLimitKey)}/${formatDuration(Number(actual.get(rateIntervalKey) ?? 1_000))}`
      : '';
  const attempts = actual.get('share.delivery.count.limit');
  return `attempts ${attempts}, lock ${time('share.record.lock.duration.ms')}, ${backoff}${order}${rate}`;
}

function printCaveats(out: Output, { isJackdaw, resources }: InspectedQueue, isDryRun: boolean): void {
  if (!isJackdaw) {
    out.warn('left out the schedule topic and the backoff, which Apache Kafka lacks: jobs cannot be delayed, and retry at once');
  }
  for (const { type, name, differences, additions } of resources) {
    for (const { key, value } of additions) out.note(`${isDryRun ? 'Would add' : 'Added'} ${key}=${value} to ${type} ${name}.`);
    const kept = differences.map(({ key, actual, value }) => `${key} is ${actual} (default ${value})`);
    if (kept.length > 0) out.warn(`${type} ${name} keeps its settings: ${kept.join(', ')}`);
  }
  const jobs = resources.find(({ role }) => role === 'jobs')?.actual;
  const [retentionMs, retentionBytes] = [Number(jobs?.get('retention.ms')), Number(jobs?.get('retention.bytes'))];
  const limits = [
    ...(retentionMs < 0 || isJackdaw ? [] : [`after ${formatDuration(retentionMs)}`]),
    ...(retentionBytes < 0 ? [] : [`when its partition exceeds ${formatBytes(retentionBytes)}`]),
  ];
  if (limits.length > 0) out.note(`Retention deletes a job ${limits.join(' or ')}, even if no worker has finished it.`);
  else if (retentionMs >= 0) out.note(`Retention deletes a job after ${formatDuration(retentionMs)}, once it has finished.`);
  else out.note('Jobs are kept forever, finished or not, so the topic grows until you delete records.');
}
