/**
 * Exposes this broker's log levels as the BROKER_LOGGER config resource (KIP-412). Levels use log4j's uppercase names. The
 * loggers are defined in `logging/loggers.ts`.
 */
import { apiError, configSources, noError, type ApiError, type ConfigEntry } from '@jackdaw/metadata';
import type { IncrementalAlterConfigsRequest } from '@jackdaw/protocol';
import type { Loggers } from '../../runtime/logging/loggers.ts';

type Alteration = IncrementalAlterConfigsRequest['resources'][number]['configs'][number];

const levels = ['DEBUG', 'ERROR', 'FATAL', 'INFO', 'TRACE', 'WARN'];
const operations = { set: 0, delete: 1, append: 2, subtract: 3 } as const;
const operationNames: ReadonlyMap<number, string> = new Map<number, string>([
  [operations.append, 'APPEND'],
  [operations.subtract, 'SUBTRACT'],
]);

export function describeLoggers(loggers: Loggers, names: readonly string[] | null): ConfigEntry[] {
  const named = new Set(names);
  const requested = loggers.names.filter((name) => named.size === 0 || named.has(name));
  return requested.map((name) => {
    const level = loggers.levelOf(name);
    return {
      name,
      value: level === 'silent' ? 'OFF' : level.toUpperCase(),
      readOnly: false,
      configSource: configSources.dynamicBrokerLogger,
      isSensitive: false,
      synonyms: [],
      configType: 0,
      documentation: null,
    };
  });
}

/** Applies all alterations of one resource, or none if any is invalid. */
export function alterLoggers(
  loggers: Loggers,
  alterations: readonly Alteration[],
  { validateOnly }: { validateOnly: boolean },
): ApiError {
  const names = loggers.names;
  for (const alteration of alterations) {
    const error = checkAlteration(names, alteration);
    if (error !== null) return error;
  }
  if (validateOnly) return noError;
  for (const { name, value, configOperation } of alterations) {
    loggers.setLevel(name, configOperation === operations.delete || value === null ? null : value.toLowerCase());
  }
  return noError;
}

function checkAlteration(names: readonly string[], { name, value, configOperation }: Alteration): ApiError | null {
  if (configOperation !== operations.set && configOperation !== operations.delete) {
    const text = operationNames.get(configOperation);
    const operation = text === undefined ? `Unknown operation type ${configOperation} is` : `${text} operation is`;
    return apiError('INVALID_REQUEST', `${operation} not allowed for the BROKER_LOGGER resource`);
  }
  if (!names.includes(name)) {
    return apiError('INVALID_CONFIG', `Logger ${name.slice(0, 256)} does not exist! Valid loggers are ${names.join(', ')}`);
  }
  if (configOperation === operations.delete) {
    if (name !== 'root') return null;
    return apiError('INVALID_REQUEST', 'Removing the log level of the root logger is not allowed');
  }
  if (value !== null && levels.includes(value)) return null;
  const wrong = `Cannot set the log level of ${name} to ${value} as it is not a supported log level.`;
  return apiError('INVALID_CONFIG', `${wrong} Valid log levels are ${levels.join(', ')}`);
}
