/**
 * The topic config for delayed delivery.
 */

import { readKeyTable } from './key-table.ts';

const topicKeys = `
jackdaw.delivery.delay.ms long 0 0..31536000000 cluster medium
  Minimum age of a record before consumers can fetch it. Requires message.timestamp.type=LogAppendTime and a retention longer
  than the delay.
`;

/** The delayed delivery configs. DescribeConfigs lists them only if they are set. */
export const deliveryKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map([['jackdaw.delivery.delay.ms', []]]),
  isDynamicOnly: true,
});
