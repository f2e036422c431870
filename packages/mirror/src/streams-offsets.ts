/**
 * Checks that a Kafka Streams application's offsets here are those that belong to its copied state. A plain consumer may move
 * here before its topics do, but an application may not, because its changelogs would lack the records that it has processed.
 */
import { abridged } from '@jackdaw/base';
import { partitionKey, type MirrorStatus } from '@jackdaw/client';
import type { Finding, LocalGroup } from './findings.ts';
import type { SourceGroup } from './source-groups.ts';

export function compareStreamsOffsets(source: SourceGroup, local: LocalGroup, status: MirrorStatus): Finding[] {
  const { groupId, streamsTopics, unselectedOffsets } = source;
  if (!source.isStreamsApplication || streamsTopics.length === 0) return [];
  const common = { code: 'streams-state', resource: groupId, severity: 'difference', resolvedBy: 'operator' } as const;
  const subject = `Kafka Streams application ${groupId}`;
  const mirrored = new Set(status.topics.map(({ topic }) => topic));
  const [there, here] = [offsetsByPartition(source.offsets), offsetsByPartition(local.offsets)];
  const findings: Finding[] = [];

  const ahead = local.offsets.filter(
    ({ topic, partition, offset }) => mirrored.has(topic) && offset > (there.get(partitionKey(topic, partition)) ?? 0),
  );
  if (ahead.length > 0) {
    findings.push({
      ...common,
      message: `${subject} is ahead here, and its copied state lacks what it has processed here: ${offsetsText(ahead)}`,
      remedy:
        `stop it here, delete its state directories, and run \`jackdaw group delete ${groupId}\`. ` +
        'What it has written to its output topics here stays, and will be written again',
      // This finding may go away by itself, because the mirror may have copied newer offsets since the source was read.
      resolvedBy: 'mirror',
    });
  }

  if (!streamsTopics.some(({ name }) => mirrored.has(name))) return findings;
  const uncopied = unselectedOffsets.filter(
    ({ topic, partition, offset }) => here.get(partitionKey(topic, partition)) !== offset,
  );
  const present = uncopied.filter(({ existsHere }) => existsHere);
  if (present.length > 0) {
    findings.push({
      ...common,
      message: `${subject} has offsets that this mirror does not copy, in topics that are already here: ${offsetsText(present)}`,
      remedy: 'stop it at the source, and set the same offsets here; see `jackdaw group reset-offsets --help`',
    });
  }
  const absent = [...new Set(uncopied.filter(({ existsHere }) => !existsHere).map(({ topic }) => topic))];
  if (absent.length > 0) {
    findings.push({
      ...common,
      message: `the mirror does not select these inputs of ${subject}: ${abridged(absent)}`,
      remedy:
        `run \`jackdaw mirror alter ${status.name} --add-topic ${absent.join(',')}\`, and remove any exclusion ` +
        "of these topics. If it no longer reads them, delete the group's offsets in them at the source",
    });
  }
  return findings;
}

function offsetsByPartition(offsets: SourceGroup['offsets']): Map<string, number> {
  return new Map(offsets.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]));
}

function offsetsText(offsets: SourceGroup['offsets']): string {
  return abridged(offsets.map(({ topic, partition, offset }) => `${topic}-${partition} at ${offset}`));
}
