/** The topic config that marks a topic as being restored from a backup. */

import { readKeyTable } from './key-table.ts';

export const restoreIncompleteKey = 'jackdaw.restore.incomplete';

const topicKeys = `
${restoreIncompleteKey} boolean false - cluster low
  Set by jackdaw restore --topic until all records are back. Meanwhile consumers get no records, and other producers get a
  retriable error.
`;

/** DescribeConfigs lists this only if it is set. */
export const restoreKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map([[restoreIncompleteKey, []]]),
  isDynamicOnly: true,
});
