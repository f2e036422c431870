/**
 * The route that moves leaderships back to the preferred replicas.
 */
import { electLeaders } from '@jackdaw/client';
import { fieldsOf, optionalText } from '@jackdaw/http';
import type { ElectionResult } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { topicOf } from './topics.ts';

export const electionRoutes: readonly Route[] = [{ method: 'POST', path: '/elections', fields: ['topic'], handle: elect }];

async function elect(call: Call): Promise<ElectionResult> {
  call.rights.expectOnCluster('ALTER');
  const topic = optionalText(fieldsOf(call.body ?? {}), 'topic');
  const partitions =
    topic === undefined ? null : Array.from(topicOf(call, topic).partitions.keys(), (partition) => ({ topic, partition }));
  const outcomes = await call.withClient((cluster) => electLeaders(cluster, 'preferred', partitions));
  return {
    elected: outcomes.filter(({ error }) => error === undefined).map(({ name }) => name),
    failed: outcomes.flatMap(({ name, error }) =>
      error === undefined || error.codeName === 'ELECTION_NOT_NEEDED'
        ? []
        : [{ name, code: error.codeName, message: error.message }],
    ),
  };
}
