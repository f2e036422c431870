/**
 * `jackdaw restore --topic`: creates a topic in a running cluster, and fills it from a restore point. `topic/topic-parts.ts`
 * lists what comes with it.
 *
 * The command is an ordinary client, so ACLs and quotas apply, and the records get new offsets. Each topic is marked as
 * incomplete from its creation until everything is back. Meanwhile the brokers serve none of its records, and accept none from
 * other clients.
 */
import { expectDefined, maxOf } from '@jackdaw/base';
import type { GroupPositions, MissingRecords, OpenPoint } from '@jackdaw/broker';
import { alterConfigs, createTopics, describeCluster, type Cluster, type ConfigChange, type NewTopic } from '@jackdaw/client';
import { configResourceTypes, isInternalTopic, restoreIncompleteKey, scheduledTopicOf, type TopicImage } from '@jackdaw/metadata';
import { restoreClientId } from '@jackdaw/protocol';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { CommandError, exitCodes, UsageError, type ExitCode } from '../failure.ts';
import { formatBytes, parsePairs } from '../input/quantities.ts';
import { expectNoObstacles, parseAccepted } from '../obstacles.ts';
import { escapeControls, renderFacts } from '../output/table.ts';
import { pointDataOf, pointFactsOf, withPoint, type PointArgs } from './backup-source.ts';
import { byteProgress } from './byte-progress.ts';
import { warnOfMissing } from './missing-records.ts';
import { openRetentionCheck } from './retention-check.ts';
import { copyRecords } from './topic/copy-records.ts';
import { expectNoEarlierLoss } from './topic/earlier-loss.ts';
import { isQueue } from './topic/jobs.ts';
import { obstacleCodes, planTopic, type PlannedTopic, type RestorePlan } from './topic/restore-plan.ts';
import { configsWhileRestoring } from './topic/topic-configs.ts';
import { partPlanners } from './topic/topic-parts.ts';

export interface TopicRestoreArgs extends PointArgs {
  readonly as: string | undefined;
  readonly 'topic-config': string[] | undefined;
  readonly accept: string[] | undefined;
  readonly 'skip-damaged': boolean;
  readonly 'dry-run': boolean;
}

/** A topic that the cluster would create. */
interface ValidatedTopic {
  readonly topic: PlannedTopic;
  readonly shape: NewTopic;
  readonly checkTimestamp: (timestamp: number) => void;
}

/** A command has one client, so its first connection must have these options. */
export function connectForRestore(context: Context): Promise<Cluster> {
  return context.connect({ withCodecs: true, clientId: restoreClientId });
}

export function restoreTopic(topicName: string, args: TopicRestoreArgs, context: Context): Promise<ExitCode> {
  const { out } = context;
  const name = args.as ?? topicName;
  if (isInternalTopic(topicName) || isInternalTopic(name))
    throw new UsageError('an internal topic is restored only with its cluster');
  const givenConfigs = parsePairs(args['topic-config'] ?? [], '--topic-config');
  const accepted = parseAccepted(args.accept, obstacleCodes);
  const connect = (): Promise<Cluster> => connectForRestore(context);

  const restore = async (point: OpenPoint): Promise<ExitCode> => {
    const isPointChosen = args.at !== undefined || args.point !== undefined;
    if (!isPointChosen && point.image.topicByName(topicName) === null) await expectNoEarlierLoss(out, point, [topicName]);
    const topics: RestorePlan['topics'] = [planTopic(point, topicOf(point, topicName), name)];
    const cluster = await connect();
    await cluster.fetchMetadata([]);
    await create(cluster, { name, partitions: 1, replicationFactor: 1 }, { validateOnly: true });
    const missing: MissingRecords[] = [];
    const readOptions = { onMissing: args['skip-damaged'] ? (one: MissingRecords) => void missing.push(one) : undefined };
    const readGroupPositions = await fromBroker('readGroupPositions');
    let positions: Promise<GroupPositions> | undefined;
    const originals = (): TopicImage[] => topics.map(({ original }) => original);
    const plan: RestorePlan = {
      point,
      cluster,
      out,
      readOptions,
      isCopy: name !== topicName,
      givenConfigs,
      topics,
      positions: () => (positions ??= readGroupPositions(point, originals(), readOptions)),
      obstacles: [],
      beforeRecords: [],
      afterRecords: [],
      failures: [],
    };
    for (const planPart of Object.values(partPlanners)) await planPart(plan);
    const originalNames = originals().map((topic) => topic.name);
    if (!isPointChosen) await expectNoEarlierLoss(out, point, originalNames);
    const validated = await validate(plan);
    expectNoObstacles(out, plan.obstacles, accepted, { code: 'RESTORE_REFUSED', message: 'nothing was restored' });

    const counts = args['dry-run'] ? null : await execute(plan, validated);
    warnOfMissing(out, missing.sort(await fromBroker('compareMissingRecords')));
    await report(plan, counts, missing);
    return plan.failures.length > 0 ? exitCodes.partial : exitCodes.done;
  };
  return withPoint(args, { ...context, connect }, restore, { needsZone: true });
}

function topicOf({ image, header }: OpenPoint, name: string): TopicImage {
  const topic = image.topicByName(name);
  const when = `restore point ${header.sequence} (${new Date(header.timeMs).toISOString()})`;
  const hint = 'choose a time at which the topic existed, with --at';
  if (topic === null) throw new CommandError('NOT_IN_BACKUP', `there is no topic ${name} in ${when}`, { hint });
  if (image.overridesOf(configResourceTypes.topic, name).get(restoreIncompleteKey)?.trim().toLowerCase() !== 'true') return topic;
  throw new CommandError('NOT_IN_BACKUP', `topic ${name} was itself being restored at ${when}`, { hint });
}

/** Checks that the cluster accepts each topic, with its final configs and with its temporary ones. */
async function validate({ point, cluster, out, topics }: RestorePlan): Promise<ValidatedTopic[]> {
  // A broker that is down counts, so that a restart does not cost the topic a replica.
  const { brokers } = await describeCluster(cluster);
  const validated: ValidatedTopic[] = [];
  for (const topic of topics) {
    const { name, original, configs } = topic;
    const replicas = maxOf([...original.partitions.values()].map((one) => one.replicas.length - one.addingReplicas.length));
    const replicationFactor = original.growsWithCluster ? -1 : Math.min(replicas, brokers.length);
    const shape = { name, partitions: original.partitions.size, replicationFactor };
    const copies = await create(cluster, { ...shape, configs }, { validateOnly: true });
    await create(cluster, { ...shape, configs: configsWhileRestoring(topic) }, { validateOnly: true });
    if (copies < replicas) out.warn(`topic ${name} gets ${copies} replica(s) instead of ${replicas}`);
    // Retention never deletes an unfinished job or a pending record.
    const isKept = isQueue(topic) || scheduledTopicOf(configs) !== null;
    const checkTimestamp = isKept ? () => undefined : await openRetentionCheck(out, cluster, { ...shape, configs });
    checkTimestamp(point.header.timeMs);
    validated.push({ topic, shape, checkTimestamp });
  }
  return validated;
}

/** Returns the number of restored records of each topic. */
async function execute(plan: RestorePlan, validated: readonly ValidatedTopic[]): Promise<number[]> {
  const { cluster, out, topics } = plan;
  const created: string[] = [];
  try {
    for (const { topic, shape } of validated) {
      await create(cluster, { ...shape, configs: configsWhileRestoring(topic) }, { validateOnly: false });
      created.push(topic.name);
      await finish(cluster, topic, { validateOnly: true });
    }
    for (const step of plan.beforeRecords) await step();
    const onProgress = byteProgress(
      out,
      'restored',
      topics.reduce((sum, topic) => sum + sizeOf(topic), 0),
    );
    const counts: number[] = [];
    for (const { topic, checkTimestamp } of validated)
      counts.push(await copyRecords(plan, topic, { onTimestamp: checkTimestamp, onProgress }));
    for (const step of plan.afterRecords) await step();
    // The requested topic comes last, so that it is usable only if its companions are.
    for (const topic of topics.toReversed()) await finish(cluster, topic, { validateOnly: false });
    return counts;
  } catch (error) {
    const [subject, object] =
      created.length === 1 ? [`topic ${created[0]} is`, 'it'] : [`topics ${created.join(', ')} are`, 'them'];
    const remedy = `Delete ${object} with \`jackdaw topic delete ${created.join(' ')}\`, and restore ${object} again`;
    if (created.length > 0) out.warn(`${subject} incomplete. ${remedy}`);
    throw error;
  }
}

/** `counts` is null for a dry run. */
async function report(plan: RestorePlan, counts: readonly number[] | null, missing: readonly MissingRecords[]): Promise<void> {
  const { point, out, topics, failures } = plan;
  const results = topics.map((topic, index) => ({
    topic: topic.name,
    partitions: topic.original.partitions.size,
    records: counts?.[index] ?? null,
    sizeBytes: sizeOf(topic),
  }));
  const facts = results.flatMap(({ topic, partitions, records, sizeBytes }, index): [string, string][] => [
    ['Topic', index === 0 ? `${topic}, from ${topics[0].original.name}` : topic],
    ['Content', `${partitions} partition(s), ${records === null ? '' : `${records} record(s), `}${formatBytes(sizeBytes)}`],
  ]);
  const [requested, ...companions] = results;
  await out.sheet({
    data: { ...pointDataOf(point), ...requested, missing, companions },
    name: topics[0].name,
    lines: (paint) => renderFacts([...pointFactsOf(point), ...facts], paint),
  });
  for (const failure of failures) out.warn(escapeControls(failure));
  const names = topics.map(({ name }) => name).join(', ');
  const restored = topics.length === 1 ? `topic ${names} is restored` : `topics ${names} are restored`;
  const exception =
    failures.length > 0 ? ", without some groups' offsets" : missing.length > 0 ? ', without the listed records' : '';
  out.note(counts === null ? 'nothing was changed' : restored + exception);
}

function sizeOf({ backups }: PlannedTopic): number {
  return backups.flatMap(({ extents }) => extents).reduce((sum, extent) => sum + extent.sizeBytes, 0);
}

/** Returns the topic's replication factor. */
async function create(cluster: Cluster, topic: NewTopic, options: { validateOnly: boolean }): Promise<number> {
  const created = expectDefined((await createTopics(cluster, [topic], options))[0], 'every topic has a result');
  if (created.error === undefined) return created.replicationFactor;
  const { codeName, message } = created.error;
  const hints = new Map([
    ['TOPIC_ALREADY_EXISTS', 'choose another name with --as, or delete the topic first'],
    ['INVALID_CONFIG', 'override a config of the original with --topic-config KEY=VALUE'],
  ]);
  const hint = hints.get(codeName);
  throw hint === undefined ? created.error : new CommandError(codeName, message, { hint });
}

/** Applies the topic's final configs and removes its "restore incomplete" marker, in one atomic config change. */
async function finish(cluster: Cluster, topic: PlannedTopic, options: { validateOnly: boolean }): Promise<void> {
  const { name, configs } = topic;
  const temporaryKeys = [...configsWhileRestoring(topic).keys()].filter((key) => !configs.has(key));
  const changes: ConfigChange[] = [
    ...temporaryKeys.map((key) => ({ key, operation: 'delete' as const, value: null })),
    ...[...configs].map(([key, value]) => ({ key, operation: 'set' as const, value })),
  ];
  const { error } = await alterConfigs(cluster, { type: 'topic', name }, changes, options);
  if (error !== undefined) throw error;
}
