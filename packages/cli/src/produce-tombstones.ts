/**
 * Decides where the tombstones of `jackdaw produce --tombstone` go.
 *
 * A tombstone deletes a key only in its own partition, and a key's hash does not say where another producer has put the key, or
 * where it went before partitions were added. So the topic is searched, and each partition that holds the key gets a tombstone.
 */
import { abridged } from '@jackdaw/base';
import {
  describeConfigs,
  findKeyHolders,
  KafkaError,
  type Cluster,
  type KeyDecoder,
  type KeyHolders,
  type ProducerRecord,
  type StoredKey,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { Context } from './command.ts';
import { CommandError } from './failure.ts';
import type { TombstoneKey } from './input/tombstone-keys.ts';

export interface TombstoneRequest {
  readonly topic: string;
  readonly keys: readonly TombstoneKey[];
  readonly headers: NonNullable<ProducerRecord['headers']>;
  readonly decoder: KeyDecoder;
  /** False if the user has turned decoding off, so that a key that looks encoded is a plain key. */
  readonly expectsSchemas: boolean;
  /** The value of `--partition`, which makes the search unnecessary. */
  readonly partition: number | undefined;
  /** Whether the user has named the partitioner, which then stands in for a search that is not authorized. */
  readonly hasPartitioner: boolean;
}

export interface TombstonePlan {
  readonly records: readonly Omit<ProducerRecord, 'topic'>[];
  /** Lines that say which partitions got the tombstones, to be printed once those have been written. */
  readonly report: readonly string[];
  /** True if a key may survive, because some records could not be searched or the key got no tombstone. */
  readonly isIncomplete: boolean;
}

/** With more keys than this, the report has only the totals. */
const maxReportedKeys = 20;
const policyKey = 'cleanup.policy';

export async function planTombstones(context: Context, cluster: Cluster, request: TombstoneRequest): Promise<TombstonePlan> {
  const { topic, keys, headers } = request;
  if (await isUncompacted(cluster, topic))
    context.out.warn(`${topic} is not compacted, so a tombstone removes no record from it; see docs/operate/erasure.md`);
  const byPartitioner = ({ text, encoded }: TombstoneKey) => ({ key: encoded ?? text, value: null, headers });
  const holders = request.partition === undefined && keys.length > 0 ? await search(context, cluster, request) : null;
  if (holders === null || context.signal.aborted) return { records: keys.map(byPartitioner), report: [], isIncomplete: false };
  const { found, hasSchemaKeys } = holders;
  const undecodedReason = request.expectsSchemas ? holders.undecodedReason : null;
  if (undecodedReason !== null) context.out.warn(`some records may hold a key unnoticed, because ${undecodedReason}`);
  const absent = keys.filter((key) => !found.has(key));
  const notHeld = `no partition of ${topic} holds the ${absent.length === 1 ? 'key' : 'keys'} ${abridged(absent.map(nameOf))}`;
  // An absent key normally gets a tombstone too, because a consumer may still have a value that retention has removed. But a
  // plain key among encoded ones would delete nothing, and would stop the consumers that cannot deserialize it.
  const skipsAbsent = (hasSchemaKeys || undecodedReason !== null) && absent.some(({ encoded }) => encoded === undefined);
  const hint = 'write a key as `jackdaw consume -f %k` prints it, or send its tombstone anyway with --key-schema or --partition';
  if (skipsAbsent && found.size === 0)
    throw new CommandError('KEY_NOT_FOUND', `${notHeld}, and the topic's keys are not plain text; nothing was written`, { hint });
  if (skipsAbsent) context.out.warn(`${notHeld}, which will be skipped; ${hint}`);
  else if (absent.length > 0) context.out.warn(`${notHeld}; the partitioner chooses where such a tombstone goes`);
  const toStored = (stored: StoredKey) => ({ ...stored, value: null, headers: [...headers, ...stored.headers] });
  return {
    records: keys.flatMap((key) => found.get(key)?.map(toStored) ?? (skipsAbsent ? [] : byPartitioner(key))),
    report: reportOf(found),
    isIncomplete: skipsAbsent || undecodedReason !== null,
  };
}

/** Returns false if the policy is unknown, because a producer may lack the permission to describe configs. */
async function isUncompacted(cluster: Cluster, name: string): Promise<boolean> {
  const [topic] = await describeConfigs(cluster.probing(), [{ type: 'topic', name }], { keys: [policyKey] }).catch(() => []);
  return topic?.entries.find((entry) => entry.name === policyKey)?.value?.includes('compact') === false;
}

/** Returns null if the user may not read the topic, but the partitions are known without that. */
async function search(context: Context, cluster: Cluster, request: TombstoneRequest): Promise<KeyHolders<TombstoneKey> | null> {
  const { topic, keys, decoder, hasPartitioner } = request;
  const partitions = (await cluster.topic(topic)).partitions.map(({ partition }) => ({ topic, partition }));
  const timer = setTimeout(() => context.out.note(`searching ${topic} for the partitions that hold the key(s)`), 2_000);
  try {
    return await findKeyHolders(cluster, { partitions, decoder, signal: context.signal }, keys);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) throw error;
    const denial = `not authorized to read topic "${topic}", so the partitions that hold a key are unknown`;
    if (partitions.length === 1) return null;
    if (hasPartitioner) {
      context.out.warn(`${denial}; a tombstone misses a key that was written before partitions were added`);
      return null;
    }
    throw new CommandError(error.codeName, `${denial}; nothing was written`, {
      hint:
        "pass --partition, or the key's producer as --partitioner java or librdkafka; or an administrator can allow the search " +
        `with: acl allow USER read --topic ${topic}`,
      cause: error,
    });
  } finally {
    clearTimeout(timer);
  }
}

function reportOf(found: KeyHolders<TombstoneKey>['found']): string[] {
  const partitionsOf = (holders: readonly StoredKey[]): string => {
    const numbers = [...new Set(holders.map(({ partition }) => partition))].sort((a, b) => a - b);
    return `${numbers.length === 1 ? 'partition' : 'partitions'} ${numbers.join(', ')}`;
  };
  if (found.size > maxReportedKeys)
    return [`wrote tombstones for ${found.size} keys to ${partitionsOf([...found.values()].flat())}`];
  return Array.from(found, ([key, holders]) => `wrote a tombstone for key ${nameOf(key)} to ${partitionsOf(holders)}`);
}

function nameOf({ text }: TombstoneKey): string {
  return Buffer.from(text.subarray(0, 200)).toString();
}
