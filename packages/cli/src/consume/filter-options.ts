/**
 * The options with which `consume` prints only some of the records that it has read. `--share` rejects all of them.
 */
import { text } from '../input/options.ts';

export const filterOptions = {
  match: text('match', 'Only records for which this expression is true, such as \'json.amount > 100 && key != "a"\''),
  contains: text('contains', 'Only records whose key, value or headers contain this text, ignoring case'),
};
