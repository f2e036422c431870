/**
 * The options with which `consume` prints only some of the records that it has read. `--share` rejects all of them.
 */
import { flag, text } from '../input/options.ts';

export const filterOptions = {
  match: text('match', 'Only records for which this expression is true, such as \'json.amount > 100 && key != "a"\''),
  contains: text('contains', 'Only records whose key, value or headers contain this text, ignoring case'),
};

export const selectionOptions = {
  key: {
    ...text('key', 'Only records with this key, in any partition; a key with a schema is given as it is printed'),
    alias: 'k',
  },
  since: text('since', 'Only records whose timestamp is this time or later, such as 2026-01-31T12:00Z or -1h'),
  until: text('until', 'Only records whose timestamp is before this time'),
};

export const latestOption = flag('Only the current value of each key; the other filters apply to those values');
