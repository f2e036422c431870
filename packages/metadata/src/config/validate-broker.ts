/**
 * Validates one dynamic broker config. The controller rejects a value that fails here, and `ConfigView` ignores a stored one, so
 * the two cannot disagree about what a broker can apply.
 *
 * Only known config names are accepted, so a client cannot load code, files or environment variables.
 */
import { adjustableNames, limitTable, type ValidationError } from '@jackdaw/base';
import { brokerConfigKeys } from './broker-keys.ts';
import type { ConfigKey } from './config-key.ts';
import { removedBrokerKeys } from './foreign-keys.ts';
import { guardProblem, missingGuard } from './guard-keys.ts';
import { validateInheritedValue } from './inherited-values.ts';
import { listenerKeyOf } from './listener-keys.ts';
import { parseConfigValue, unknownName } from './parse-value.ts';

export interface BrokerConfigChange {
  readonly name: string;
  readonly value: string | null;
  /** `broker`: the override of one broker; `cluster`: the default of all of them (empty resource name). */
  readonly scope: 'broker' | 'cluster';
}

/** Keystore and truststore configs, which can be changed dynamically only per listener (`SslConfigs.RECONFIGURABLE_CONFIGS`). */
const listenerOnlyKeyPattern = /^ssl\.(keystore|truststore|key)\./;

/** The config file may have lower values, because an operator can correct the file without sending a request. */
const dynamicMinimums: ReadonlyMap<string, number> = new Map([
  ...adjustableNames.map((name) => [limitTable[name].key, limitTable[name].dynamicMin ?? 0] as const),
  ['max.connection.creation.rate', 1],
]);

/** Returns null, or the error in Kafka's wording where possible (`DynamicBrokerConfig.validateConfigs`). */
export function validateBrokerConfigChange(change: BrokerConfigChange): ValidationError | null {
  const guard = missingGuard(change.name, change.value ?? '');
  if (guard !== null) return `Invalid value for configuration ${change.name}: ${guardProblem(guard, change.value ?? '')}`;
  const listenerKey = listenerKeyOf(change.name);
  if (listenerKey !== null) return validateListenerConfigChange(change, listenerKey.key);
  if (removedBrokerKeys.has(change.name)) return `${change.name} no longer exists, because this limit is now fixed`;
  const key = brokerConfigKeys.get(change.name);
  if (key === undefined) return unknownName(brokerConfigKeys, 'broker', change.name);
  if (key.updateMode === 'read-only') return `Cannot update these configs dynamically: [${key.name}]`;
  if (key.updateMode === 'per-broker' && change.scope === 'cluster') {
    return `Cannot update these configs at default cluster level, broker id must be specified: [${key.name}]`;
  }
  if (listenerOnlyKeyPattern.test(key.name)) {
    return `These security configs can be dynamically updated only per-listener using the listener prefix: [${key.name}]`;
  }
  return validateValue(change, key);
}

/** Listener configs cannot be set cluster-wide, because each broker has its own certificates. */
function validateListenerConfigChange(change: BrokerConfigChange, key: ConfigKey): ValidationError | null {
  const { name, scope } = change;
  if (key.updateMode === 'read-only') return `Cannot update these configs dynamically: [${name}]`;
  if (scope === 'cluster') {
    return `Cannot update these configs at default cluster level, broker id must be specified: [${name}]`;
  }
  return validateValue(change, key);
}

function validateValue({ name, value }: BrokerConfigChange, key: ConfigKey): ValidationError | null {
  if (value === null) return `Null value not supported for broker configs: ${name}`;
  const parsed = parseConfigValue(key, value);
  if (!parsed.ok) return parsed.error;
  const min = dynamicMinimums.get(key.name) ?? 0;
  if (typeof parsed.value === 'number' && parsed.value >= 0 && parsed.value < min) {
    const reason = `Value must be at least ${min}, because a lower limit could block the request that raises it again`;
    return `Invalid value ${parsed.value} for configuration ${name}: ${reason}`;
  }
  return validateInheritedValue(name, value);
}
