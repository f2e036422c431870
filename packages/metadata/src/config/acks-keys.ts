/** The topic config that decides what a write with `acks=1` waits for. Its default is the broker config of the same name. */

import { readKeyTable } from './key-table.ts';

export const acksOneModeKey = 'jackdaw.acks1.mode';

const topicKeys = `
${acksOneModeKey} string all {all,leader} cluster high
  What a write with acks=1 waits for. all treats it like acks=all, including min.insync.replicas. leader acknowledges it before it
  is replicated, as Kafka does, so it can be lost if the leader fails.
`;

/** DescribeConfigs lists this only if it is set, on the topic or as a default. */
export const acksKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map([[acksOneModeKey, [{ name: acksOneModeKey, multiplier: 1 }]]]),
  isDynamicOnly: true,
});
