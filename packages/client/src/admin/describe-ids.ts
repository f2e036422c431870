/** Asks how a topic treats the ids of its records. That needs only DESCRIBE on the topic, which WRITE implies. */
import { apis, jobIdScopes, type JobIdScope } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';

export interface IdRules {
  /** 0 if the topic does not deduplicate. */
  readonly windowMs: number;
  /** A broker of 0.8.0 always reports `none`. */
  readonly jobIdScope: JobIdScope;
  readonly isScheduleTopic: boolean;
}

/** Sends one request. Throws UnsupportedError on Apache Kafka. */
export async function describeIds(cluster: Cluster, topicName: string): Promise<IdRules> {
  const { errorCode, windowMs, jobIdScope, isScheduleTopic } = await cluster.callAny(apis.describeDeduplication, { topicName });
  expectSuccess(errorCode);
  return { windowMs, jobIdScope: jobIdScopes[jobIdScope] ?? 'none', isScheduleTopic };
}
