/**
 * Compares the files with the cluster, and orders the steps by their dependencies.
 *
 * Schemas come before the topics that validate records with them. ACLs come after the other changes, and are pruned after the
 * other deletions, because they can take away the permissions that those steps need.
 */
import type { Cluster } from '@jackdaw/client';
import type { RegistryClient } from '../schema/registry-client.ts';
import { readQueues } from './cluster-queues.ts';
import { readTopics } from './cluster-topics.ts';
import { planAcls } from './plan-acls.ts';
import { planQueues, pruneQueues } from './plan-queues.ts';
import { planQuotas } from './plan-quotas.ts';
import { SubjectPlanner } from './plan-subjects.ts';
import { planTopics, pruneTopics, type TopicPlanning } from './plan-topics.ts';
import { Plan } from './plan.ts';
import type { Declarations } from './read-files.ts';
import { queueNameIn, topicsOfQueue } from './topic-owners.ts';

export interface PlanOptions {
  /** Called only if the files have subjects. */
  readonly openRegistry: () => Promise<RegistryClient>;
  readonly prefixes: readonly string[];
  readonly isForLater: boolean;
}

export async function makePlan(cluster: Cluster, declared: Declarations, options: PlanOptions): Promise<Plan> {
  const { topics, queues, acls, quotas, subjects } = declared;
  const plan = new Plan(options.prefixes);
  const isNeeded = <T>(section: T[] | null): section is T[] => section !== null && (section.length > 0 || plan.isPruning);

  let subjectPlanner: SubjectPlanner | undefined;
  if (isNeeded(subjects)) {
    try {
      subjectPlanner = new SubjectPlanner(plan, await options.openRegistry(), subjects);
      await subjectPlanner.planChanges();
    } catch (error) {
      plan.reject(subjects[0]?.at ?? null, 'cannot read the subjects', error);
    }
  }
  const planning = isNeeded(topics) || isNeeded(queues) ? await readForPlanning(plan, cluster, declared) : null;
  if (planning !== null) {
    await planTopics(planning, topics ?? []);
    await planQueues(planning, queues ?? []);
  }
  if (isNeeded(quotas)) await planQuotas(plan, cluster, quotas);
  const planAclDeletions = isNeeded(acls) ? await planAcls(plan, cluster, acls, options.isForLater) : null;

  if (!plan.isPruning) return plan;
  if (planning !== null) {
    const queueNames = new Set(queues?.map(({ name }) => name));
    if (queues !== null) await pruneQueues(planning, topics ?? [], (name) => queueNames.has(name));
    const deletedQueues = plan.steps
      .filter(({ kind, action }) => kind === 'queue' && action === 'delete')
      .map(({ name }) => name);
    const ofQueues = [...queueNames, ...deletedQueues].flatMap(topicsOfQueue);
    if (topics !== null) await pruneTopics(planning, topics, ofQueues);
  }
  subjectPlanner?.planDeletions();
  planAclDeletions?.();
  return plan;
}

/** Pruning reads all topics, because one outside the prefix may deliver its records to one inside. */
async function readForPlanning(plan: Plan, cluster: Cluster, declared: Declarations): Promise<TopicPlanning> {
  const names = [...(declared.topics ?? []), ...(declared.queues ?? [])].map(({ name }) => name);
  const related = new Set([...names, ...names.flatMap((name) => topicsOfQueue(queueNameIn(name)))]);
  const topics = await readTopics(cluster, (name) => plan.isPruning || related.has(name));
  return { plan, cluster, topics, queues: await readQueues(cluster, topics) };
}
