/**
 * The `uniform` assignor: balances partition counts across members while moving as few partitions as possible.
 *
 * `evenly.ts` handles groups with a single subscription, and `balanced.ts` those with different subscriptions.
 */
import { assignBalanced } from './balanced.ts';
import { assignEvenly } from './evenly.ts';
import { membersByIdentity } from './group-order.ts';
import type { AssignorInput, Partitions } from './input.ts';
import { isHomogeneous } from './subscriptions.ts';

export function assignUniformly(input: AssignorInput): ReadonlyMap<string, Partitions> {
  const entries = membersByIdentity(input);
  const isSimple = isHomogeneous(entries.map(([, member]) => member));
  return isSimple ? assignEvenly(entries, input.topics) : assignBalanced(entries, input.topics);
}
