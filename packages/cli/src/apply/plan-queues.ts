/** Plans queues with the operations behind `jackdaw queue create`, `update` and `delete`, whose dry runs validate each step. */
import { createPartitions, createQueue, deleteQueue, describeQueueSupport, isUnsafeQueueChange } from '@jackdaw/client';
import { findQueues, optionDifferenceOf, orderKey, partitionsKey, queueChangesOf, updateQueue } from '@jackdaw/client';
import type { Cluster, QueueResource } from '@jackdaw/client';
import { deadLetterTopicKey, queueNames, queueRoleKey } from '@jackdaw/protocol';
import type { ClusterQueue } from './cluster-queues.ts';
import { isProtected } from './cluster-topics.ts';
import { checkLayout, partitionsConsequence, type TopicPlanning } from './plan-topics.ts';
import { additionsOf, type Change, type Plan, type Step } from './plan.ts';
import type { DeclaredQueue } from './queue-format.ts';
import { chosenOptionsOf, queueValuesOf } from './queue-values.ts';
import type { DeclaredTopic } from './topic-format.ts';
import { describeTransfer, findDependencies, queueNameIn, topicsOfQueue } from './topic-owners.ts';

export async function planQueues(planning: TopicPlanning, declared: readonly DeclaredQueue[]): Promise<void> {
  if (declared.length === 0) return;
  const { plan, cluster, queues } = planning;
  const { isJackdaw } = await describeQueueSupport(cluster);
  for (const queue of declared) {
    const actual = queues.get(queue.name);
    try {
      if (actual === undefined) await planCreation(planning, queue);
      else if (actual.error !== undefined) plan.reject(queue.at, `queue ${queue.name} cannot be compared`, actual.error);
      else if (!isAsDeclared(plan, queue, actual, isJackdaw)) await planUpdate(planning, queue, actual);
    } catch (error) {
      plan.reject(queue.at, `queue ${queue.name}`, error);
    }
  }
}

async function planCreation({ plan, cluster, topics }: TopicPlanning, { name, options, at }: DeclaredQueue): Promise<void> {
  await createQueue(cluster, name, options, { isDryRun: true });
  const changes = additionsOf(Array.from(queueValuesOf(options), ([key, value]) => [key, String(value)] as const));
  const consequences = topicsOfQueue(name)
    .filter((part) => topics.get(part)?.overrides.has(queueRoleKey) === false)
    .map((part) => `the existing topic ${part} will become a part of the queue, and will be deleted with it`);
  plan.add({ action: 'create', kind: 'queue', name, changes, consequences, at }, () => createQueue(cluster, name, options));
}

/** Compares without a request, because inspecting one queue takes about twenty. Warns of the settings that are kept. */
function isAsDeclared(plan: Plan, { name, options }: DeclaredQueue, actual: ClusterQueue, isJackdaw: boolean): boolean {
  const declared = queueValuesOf(options);
  const chosen = queueValuesOf({ ...chosenOptionsOf(actual), partitions: undefined, replicationFactor: undefined });
  const kept = [...chosen].filter(([key]) => !declared.has(key)).map(([key, value]) => `${key}=${value}`);
  if (kept.length > 0) plan.warnings.push(`queue ${name} keeps settings that the files leave out: ${kept.join(', ')}`);
  const current = queueValuesOf(actual.options);
  const isComplete = actual.topics.length === (isJackdaw ? 4 : 3) && actual.groupOverrides.has(deadLetterTopicKey);
  return isComplete && [...declared].every(([key, value]) => current.get(key) === value);
}

async function planUpdate({ plan, cluster }: TopicPlanning, declared: DeclaredQueue, actual: ClusterQueue): Promise<void> {
  const { name, at } = declared;
  const [jobs] = actual.topics;
  if (jobs === undefined) return;
  const transfer = describeTransfer(jobs);
  if (transfer !== null) return plan.rejectAsImpossible(at, `queue ${name}`, `it cannot be changed while it is ${transfer}`);
  const isGrowing = checkLayout(plan, `queue ${name}`, { ...declared.options, at, keys: declared.keys }, jobs);
  const step = { action: 'update', kind: 'queue', name, consequences: [], at, identity: jobs.topicId } as const;
  const options = { ...declared.options, partitions: undefined, replicationFactor: undefined };
  const complete = (isDryRun: boolean) => createQueue(cluster, name, options, { isDryRun, allows: () => true });
  const { resources } = await complete(true);
  const missing = resources.filter(({ exists }) => !exists);
  if (missing.length > 0)
    plan.add({ ...step, changes: additionsOf(missing.map((part) => [part.type, part.name])) }, () => complete(false));
  const settings = describeSettings(resources);
  if (settings.changes.length > 0) {
    // An update rejects a queue that lacks a part, so it can be validated only if none is missing.
    if (missing.length === 0) await updateQueue(cluster, name, options, { isDryRun: true });
    plan.add({ ...step, ...settings }, () => updateQueue(cluster, name, options));
  }
  if (!isGrowing) return;
  const partitions = declared.options.partitions ?? 0;
  const { topic, scheduleTopic } = queueNames(name);
  const countOf = (part: string) =>
    Number(resources.find((one) => one.type === 'topic' && one.name === part)?.actual.get(partitionsKey) ?? Infinity);
  // The job topic comes last, because a second run compares only its partitions.
  const growing = [scheduleTopic, topic].filter((part) => countOf(part) < partitions);
  const existing = growing.filter((part) => !missing.some((one) => one.name === part));
  await grow(cluster, existing, partitions, true);
  const changes = [{ key: 'partitions', before: String(jobs.partitions), after: String(partitions) }];
  const consequences = [partitionsConsequence, 'a job can be added again although its id is taken'];
  plan.add({ ...step, changes, consequences }, () => grow(cluster, growing, partitions, false));
}

async function grow(cluster: Cluster, topics: readonly string[], partitions: number, validateOnly: boolean): Promise<void> {
  for (const name of topics) {
    const [outcome] = await createPartitions(cluster, [{ name, partitions }], { validateOnly });
    if (outcome?.error !== undefined) throw outcome.error;
  }
}

function describeSettings(resources: readonly QueueResource[]): Pick<Step, 'changes' | 'consequences'> {
  const changes = new Map<string, Change>();
  const consequences = new Set<string>();
  for (const resource of resources) {
    for (const difference of queueChangesOf(resource)) {
      const { key, actual, value } = difference;
      const named = optionDifferenceOf(resource.role, difference);
      const option = named?.option.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      const change = {
        key: option ?? `${key} of ${resource.name}`,
        before: named?.actual ?? actual,
        after: named?.declared ?? value,
      };
      // The job topic and the schedule topic have the same change.
      changes.set(JSON.stringify(change), actual === '' ? { ...change, before: null } : change);
      if (option === undefined && actual !== '')
        consequences.add(`${change.key} was set by hand, and will be reset, because an update restores what a queue needs`);
      if (!isUnsafeQueueChange(difference)) continue;
      if (key === 'retention.ms')
        consequences.add(`records of ${resource.name} older than ${change.after} will be permanently deleted`);
      else if (key === orderKey)
        consequences.add('jobs that are waiting can run out of order, or be added again under their ids');
      else consequences.add('job ids will be forgotten earlier, so a job can be added twice');
    }
  }
  return { changes: [...changes.values()], consequences: [...consequences] };
}

export async function pruneQueues(
  planning: TopicPlanning,
  declaredTopics: readonly DeclaredTopic[],
  isDeclared: (name: string) => boolean,
): Promise<void> {
  const { plan, cluster, queues } = planning;
  const dependents = Map.groupBy(findDependencies(planning.topics, declaredTopics), ({ needed }) => needed);
  for (const { name, topics, error } of [...queues.values(), ...(await findRemains(planning))]) {
    if (!plan.mayPrune(name) || isDeclared(name)) continue;
    const transfer = topics.map(describeTransfer).find((one) => one !== null);
    const parts = topicsOfQueue(name);
    const user = parts.flatMap((part) => dependents.get(part) ?? []).find((one) => !parts.includes(one.name));
    const use = user === undefined ? transfer : `needed by topic ${user.name}`;
    const reason = error === undefined ? (topics.some(isProtected) ? 'protected' : use) : `not readable: ${error.message}`;
    if (reason !== undefined) {
      plan.warnings.push(`queue ${name} is not pruned, because it is ${reason}`);
      continue;
    }
    await deleteQueue(cluster, name, { validateOnly: true }).catch((failure: unknown) =>
      plan.reject(null, `queue ${name}`, failure),
    );
    const names = topics.map((topic) => topic.name).join(', ');
    const consequences = [`its jobs, its dead letters, its group and the topics ${names} will be permanently deleted`];
    const identity = topics.map(({ topicId }) => topicId).join();
    plan.add({ action: 'delete', kind: 'queue', name, changes: [], consequences, at: null, identity }, () =>
      deleteQueue(cluster, name),
    );
  }
}

/** Finds the queues whose deletion stopped halfway, after the job topic. Only Jackdaw marks their other topics. */
async function findRemains({ plan, cluster, topics }: TopicPlanning): Promise<Pick<ClusterQueue, 'name' | 'topics' | 'error'>[]> {
  const marked = [...topics.values()].filter(({ overrides }) => overrides.has(queueRoleKey));
  const byQueue = Map.groupBy(marked, ({ name }) => queueNameIn(name));
  const names = [...byQueue.keys()].filter((name) => plan.mayPrune(name) && !topics.has(name));
  const verdicts = await findQueues(cluster.probing(), names);
  return names
    .filter((_name, i) => verdicts[i] === true)
    .map((name) => ({ name, topics: byQueue.get(name) ?? [], error: undefined }));
}
