/** Gets the time lag, trend and warnings of groups from their coordinators, as the console's user. */
import {
  ConnectionError,
  describeGroupLag,
  KafkaError,
  listGroupLags,
  partitionKey,
  TimeoutError,
  type GroupLag,
} from '@jackdaw/client';
import type { GroupDetail, GroupProgress, PartitionProgress } from '../contract.ts';
import type { Call } from '../http/call.ts';

type OffsetRow = Omit<GroupDetail['offsets'][number], keyof PartitionProgress>;

/** A group's details without the parts that this file adds. */
export type BasicDetail = Omit<GroupDetail, keyof GroupProgress | 'offsets'> & { readonly offsets: readonly OffsetRow[] };

/** Returns the lag of all groups by id. With `topic`, only that topic counts. */
export async function lagsOf({ withClient }: Call, topic: string | null): Promise<ReadonlyMap<string, GroupLag>> {
  return (await withClient((cluster) => orUnknown(listGroupLags(cluster, { topic })))) ?? new Map();
}

export async function withProgress({ withClient }: Call, detail: BasicDetail): Promise<GroupDetail> {
  const lag = await withClient((cluster) => orUnknown(describeGroupLag(cluster, detail.id)));
  const partitions = new Map(lag?.partitions.map((one) => [partitionKey(one.topic, one.partition), one]));
  const offsets = detail.offsets.map((row) => {
    const {
      lagSeconds = null,
      warnings = [],
      offsetsBeyondEnd = null,
    } = partitions.get(partitionKey(row.topic, row.partition)) ?? {};
    // The row's end offset was raised to at least the committed offset. If the coordinator reports that the group has committed
    // beyond the end of the log, restore the true end offset.
    const isBeyondEnd = row.committed !== null && offsetsBeyondEnd !== null && offsetsBeyondEnd > 0;
    return { ...row, ...(isBeyondEnd && { end: Math.max(0, row.committed - offsetsBeyondEnd) }), lagSeconds, warnings };
  });
  const protectedOffsets = lag?.protectedOffsets ?? [];
  return { ...detail, ...progressOf(lag ?? undefined), offsets, ...(protectedOffsets.length > 0 && { protectedOffsets }) };
}

export function progressOf(lag: GroupLag | undefined): GroupProgress {
  return {
    lagSeconds: lag?.lagSeconds ?? null,
    trend: lag?.trend ?? null,
    growthRate: lag?.growthRate ?? null,
    catchUpSeconds: lag?.catchUpSeconds ?? null,
    stalledSeconds: lag?.stalledSeconds ?? null,
    retentionUsed: lag?.retentionUsed ?? null,
    expiresInSeconds: lag?.expiresInSeconds ?? null,
    deletedRecords: lag?.deletedRecords ?? null,
    skippedRecords: lag?.skippedRecords ?? null,
    pendingReplayRecords: lag?.pendingReplayRecords ?? null,
    mayOmitTopics: lag?.mayOmitTopics ?? false,
    warnings: lag?.warnings ?? [],
  };
}

/** The rest of a page is still useful if a coordinator fails, so its failure becomes null. */
export function orUnknown<T>(result: Promise<T | null>): Promise<T | null> {
  return result.catch((error: unknown) => {
    if ([KafkaError, ConnectionError, TimeoutError].some((type) => error instanceof type)) return null;
    throw error;
  });
}
