/**
 * Looks up the topic in a request's path. Unauthorized requests go to the broker, which denies and audits them.
 */
import { KafkaError } from '@jackdaw/client';
import type { TopicState } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { Call } from '../http/call.ts';

export async function topicOf(call: Call): Promise<TopicState> {
  const { host, may, withClient, parameters } = call;
  const { topic: name = '' } = parameters;
  const known = may('DESCRIBE', name) ? host.cluster().topicByName(name) : null;
  if (known !== null) return known;
  await withClient((cluster) => cluster.topic(name, { isFresh: true }));
  return host.cluster().topicByName(name) ?? unknownTopic(name);
}

/** Returns the topic's partition count, auto-creating the topic if the broker's config and the user's ACLs allow it. */
export async function writablePartitions(call: Call): Promise<number> {
  const { host, may, withClient, parameters } = call;
  const { topic: name = '' } = parameters;
  const known = may('DESCRIBE', name) ? host.cluster().topicByName(name) : null;
  if (known !== null) return known.partitions.size;
  const { topics } = await withClient((cluster) => cluster.fetchMetadata([name], { autoCreate: true }));
  const found = topics.find((topic) => topic.name === name);
  if (found === undefined) return unknownTopic(name);
  if (found.errorCode !== 0) throw new KafkaError(found.errorCode);
  return found.partitions.length;
}

export function partitionIn(text: string, count: number): number {
  const partition = Number(text);
  if (/^\d+$/.test(text) && partition < count) return partition;
  throw noPartition(text, count);
}

export function noPartition(text: string, count: number): RestError {
  const range = count === 0 ? 'none' : `${count}, from 0`;
  return new RestError(restCodes.partitionNotFound, `Partition not found: ${text.slice(0, 40)}; the topic has ${range}`);
}

function unknownTopic(name: string): never {
  throw new RestError(restCodes.topicNotFound, `Topic not found: ${name.slice(0, 249)}`);
}
