/** The topic config that protects a topic's records from deletion, and its cluster default. */

import { readKeyTable } from './key-table.ts';

export const protectedKey = 'jackdaw.protected';
export const protectedDefaultKey = 'jackdaw.protected.default';

const topicKeys = `
${protectedKey} boolean false - cluster high
  Whether brokers reject the topic's deletion, DeleteRecords, shorter retention and another cleanup policy, until a separate
  request sets this to false.
`;

/** DescribeConfigs lists this only if it is set, on the topic or as a default. */
export const protectionKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map([[protectedKey, [{ name: protectedDefaultKey, multiplier: 1 }]]]),
  isDynamicOnly: true,
});
