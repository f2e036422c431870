/**
 * Loads the broker package on demand, because it is large and most commands do not need it.
 */
import type * as brokerPackage from '@jackdaw/broker';
import { expectNativeDatabase } from './native-database.ts';

type BrokerPackage = typeof brokerPackage;

/** Loads the broker package and returns one of its exports. */
export async function fromBroker<Name extends keyof BrokerPackage>(name: Name): Promise<BrokerPackage[Name]> {
  expectNativeDatabase();
  return (await import('@jackdaw/broker'))[name];
}
