/**
 * The options with which `consume` prints only some of the records that it has read. `--share` rejects all of them.
 */
import { text } from '../input/options.ts';

export const filterOptions = {
  match: text('match', 'Only records for which this expression is true, such as \'json.amount > 100 && key != "a"\''),
  filter: text(
    'filter',
    'A JavaScript expression that can use topic, partition, offset, timestamp, key, value, headers and json',
  ),
  contains: text('contains', 'Only records whose key, value or headers contain this text, ignoring case'),
  where: text('where', 'Only records whose JSON value matches, such as order.country=DE'),
};
