/** Warns if a restored topic's retention will delete the restored records, which keep their timestamps. */
import { abridged } from '@jackdaw/base';
import { oldTimestampWarning, previewTopicConfigs, retainsFromArrival, type Cluster, type NewTopic } from '@jackdaw/client';
import type { Output } from '../output/output.ts';

/** Returns a function that checks a record's timestamp, and warns at most once. `topic` has the final configs. */
export async function openRetentionCheck(
  out: Output,
  cluster: Cluster,
  topic: NewTopic & { readonly configs: ReadonlyMap<string, string> },
): Promise<(timestamp: number) => void> {
  const known = (await previewTopicConfigs(cluster, topic)) ?? (topic.configs.has('retention.ms') ? topic.configs : null);
  // Evaluate retention as for CreateTime. The restored records keep their old timestamps even if the topic uses LogAppendTime
  // afterwards.
  const configs = known && new Map([...known, ['message.timestamp.type', 'CreateTime']]);
  const countsFromArrival = await retainsFromArrival(cluster);
  const nowMs = Date.now();
  let checkedFromMs = Infinity;
  let hasWarned = false;
  return (timestamp) => {
    if (hasWarned || timestamp < 0 || timestamp >= checkedFromMs) return;
    checkedFromMs = timestamp;
    const warning = oldTimestampWarning(topic.name, { configs, countsFromArrival }, timestamp, nowMs);
    hasWarned = warning !== null;
    if (warning === null) return;
    out.warn(countsFromArrival ? warning : `${warning}. For a restore, add --topic-config retention.ms=-1`);
  };
}

const maxNamedTopics = 5;

/** Warns of the topics that a restored node will empty as soon as it starts. */
export function warnOfExpiry(out: Output, topics: ReadonlySet<string>): void {
  if (topics.size === 0) return;
  out.warn(
    `the restored records are older than the retention.ms of ${listOf(topics)}, so retention will ` +
      'delete them all. To keep them, start every node with --set log.retention.check.interval.ms=3600000, ' +
      'and raise retention.ms with `jackdaw topic alter` within that hour',
  );
}

/** Warns of the topics that lose restored records to a default, given as `name=value`. */
export function warnOfDefaults(out: Output, topicsByDefault: ReadonlyMap<string, ReadonlySet<string>>): void {
  for (const [setting, topics] of topicsByDefault) {
    out.warn(
      `with this node's defaults, ${setting} will delete restored records of ${listOf(topics)}. ` +
        'To keep what the source kept, copy its log.retention.* and log.cleanup.policy to every node before you start it',
    );
  }
}

function listOf(topics: ReadonlySet<string>): string {
  return abridged([...topics].sort(), maxNamedTopics);
}
