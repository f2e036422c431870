/** Builds the topics' lists of dependents for DescribeTopicUsage. Those that cannot be named are summed up, not left out. */
import { limitTable, type Slices } from '@jackdaw/base';
import {
  dependentResourceOf,
  topicDependentKinds,
  type DescribeTopicUsageResponse,
  type TopicDependentKind,
} from '@jackdaw/protocol';
import { to, type AccessGuard } from '../../core/security/access-guard.ts';
import { findDependents, type DependentSources } from './find-dependents.ts';

type ListedDependent = DescribeTopicUsageResponse['topics'][number]['dependents'][number];

export interface DependentListing {
  /** Null selects all topics. */
  readonly topics: ReadonlySet<string> | null;
  readonly access: AccessGuard;
  readonly slices: Slices;
}

const describeTopic = to('DESCRIBE', 'TOPIC');
const describeGroup = to('DESCRIBE', 'GROUP');

/** In a list of all topics, one topic with thousands of abandoned groups must not use up the names of the response. */
const maxNamedInList = 10;

/** Returns a function that gives the dependents of each selected topic. */
export async function listDependents(
  sources: DependentSources,
  { topics, access, slices }: DependentListing,
): Promise<(topic: string) => ListedDependent[]> {
  const byTopic = new Map<string, Map<string, ListedDependent>>();
  const maxPerTopic = topics === null ? maxNamedInList : Infinity;
  let room = limitTable.listedTopicUsers.value;
  const isComplete = await findDependents(sources, slices, (topic, { kind, name }) => {
    if (topics?.has(topic) === false || !sources.image.topicIdsByName.has(topic)) return;
    if (!access.wouldAllow(describeTopic, topic)) return;
    const listed = byTopic.get(topic) ?? new Map<string, ListedDependent>();
    byTopic.set(topic, listed);
    const key = `${kind} ${name}`;
    if (listed.has(key)) return;
    const isVisible = access.wouldAllow(dependentResourceOf(kind) === 'GROUP' ? describeGroup : describeTopic, name);
    if (!isVisible) listed.set('hidden', toListed('hidden'));
    else if (room === 0 || listed.size >= maxPerTopic) listed.set('omitted', toListed('omitted'));
    else {
      listed.set(key, toListed(kind, name));
      room--;
    }
  });
  return (topic) => [...(byTopic.get(topic)?.values() ?? []), ...(isComplete ? [] : [toListed('unknown')])];
}

function toListed(kind: TopicDependentKind, name: string | null = null): ListedDependent {
  return { kind: topicDependentKinds.indexOf(kind), name };
}
