/**
 * The mirror config keys for connecting to the source cluster. They have the same names as Kafka's client properties.
 */
import { mirrorConfigKeys } from '@jackdaw/metadata';

export const mirrorSettings: ReadonlySet<string> = new Set(
  [...mirrorConfigKeys.keys()].filter((name) => /^(bootstrap|sasl|security|ssl)\./.test(name)),
);
