/** The configs that the controller and the queue library set on the parts of a job queue. */

import { promotedFromKey, queueRevisionKey, queueRoleKey } from '@jackdaw/protocol';
import { readKeyTable } from './key-table.ts';

const topicKeys = `
${promotedFromKey} string null - cluster low
  The topics that a mirror copied this job topic, dead-letter topic or _schemas from, which the controller sets at the promotion.
${queueRoleKey} string null {jobs,schedule,dead-letters,redrive-log} cluster low
  The topic's role in a job queue, which the controller sets. With jobs, retention.ms keeps the unfinished jobs.
`;

/** DescribeConfigs lists these only if they are set. */
export const queueKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map([
    [promotedFromKey, []],
    [queueRoleKey, []],
  ]),
  isDynamicOnly: true,
});

const revisionKey = `
${queueRevisionKey} int 0 >=0 cluster low
  The revision of the job queue's declaration that was last applied. It can be raised or deleted, but not lowered.
`;

/** Both topics and groups have this config. */
export const queueRevisionKeys = readKeyTable(revisionKey, {
  status: 'honoured',
  synonyms: new Map([[queueRevisionKey, []]]),
  isDynamicOnly: true,
});

/** Whether the config is Jackdaw's own bookkeeping, which tools that copy or replace a resource's configs must leave alone. */
export function isQueueMark(name: string): boolean {
  return name === queueRoleKey || name === promotedFromKey || name === queueRevisionKey;
}
