/** Finds where the groups of some topics were at a restore point. */
import { StoredPositions, type StoredOffset, type StoredShareState } from '@jackdaw/coordinator';
import { configResourceTypes, type TopicImage } from '@jackdaw/metadata';
import { internalTopics } from '@jackdaw/protocol';
import type { OpenPoint } from './find-point.ts';
import { forEachRecord, type ReadOptions } from './point-records.ts';

export interface GroupPositions {
  /** The committed offsets of consumer groups and streams groups. */
  readonly offsets: readonly StoredOffset[];
  readonly shareStates: readonly StoredShareState[];
}

export async function readGroupPositions(
  point: OpenPoint,
  topics: readonly TopicImage[],
  options: ReadOptions,
): Promise<GroupPositions> {
  const positions = new StoredPositions(
    topics.map(({ id, name, partitions }) => ({ id, name, partitionCount: partitions.size })),
  );
  await forEachRecord(point, internalTopics.consumerOffsets, options, ({ key, value }) => {
    if (key !== null) positions.replayOffset(key, value);
  });
  await forEachRecord(point, internalTopics.shareGroupState, options, ({ key, value }) => {
    if (key !== null) positions.replayShareState(key, value);
  });
  const setting = point.image.overridesOf(configResourceTypes.broker, '').get('jackdaw.group.added.partitions.from.start');
  const includesImplied = setting?.trim().toLowerCase() !== 'false';
  return { offsets: positions.offsets({ includesImplied }), shareStates: positions.shareStates() };
}
