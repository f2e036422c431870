/**
 * Parses the options of a new consumer, such as `{"name": "a", "format": "json", "auto.offset.reset": "earliest"}`.
 */
import { randomUUID } from 'node:crypto';
import { optionalText, type Fields } from '@jackdaw/http';
import { maxNameLength } from '@jackdaw/protocol';
import type { Call } from '../http/call.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { DataFormat } from '../records/data-formats.ts';
import { maxTimeoutMs } from '../records/read-partition.ts';
import type { InstanceOptions } from './consumer-instance.ts';

const defaultTimeoutMs = 1_000;
/** The prefetch size per broker. It is small because a client may not read for a long time. */
const maxBytes = 1024 * 1024;
const maxPartitionBytes = 256 * 1024;

const known = new Set([
  'id',
  'name',
  'format',
  'auto.offset.reset',
  'auto.commit.enable',
  'fetch.min.bytes',
  'consumer.request.timeout.ms',
]);

export function instanceOptionsOf({ parameters, user, host }: Call, fields: Fields): InstanceOptions {
  const { group = '' } = parameters;
  const unknown = Object.keys(fields).find((name) => !known.has(name));
  if (unknown !== undefined)
    throw invalid(`unknown option ${JSON.stringify(unknown.slice(0, 60))}; valid options are ${[...known].join(', ')}`);
  const name = optionalText(fields, 'id') ?? optionalText(fields, 'name') ?? `rest-consumer-${host.nodeId}-${randomUUID()}`;
  if (name.length > maxNameLength) throw invalid(`the name has ${name.length} characters; the limit is ${maxNameLength}`);
  return {
    group,
    name,
    user,
    format: choice(fields, 'format', ['binary', 'json', 'avro', 'jsonschema', 'protobuf']) satisfies DataFormat,
    minBytes: Math.max(1, whole(fields, 'fetch.min.bytes', 1)),
    timeoutMs: Math.min(maxTimeoutMs, whole(fields, 'consumer.request.timeout.ms', defaultTimeoutMs)),
    source: {
      groupId: group,
      isolationLevel: 'read_committed',
      autoCommit: choice(fields, 'auto.commit.enable', ['true', 'false']) === 'true',
      ...((fields['auto.offset.reset'] ?? null) !== null && {
        autoOffsetReset: choice(fields, 'auto.offset.reset', ['latest', 'earliest', 'none']),
      }),
      maxBytes,
      maxPartitionBytes,
    },
  };
}

/** Reads an enum option that defaults to the first choice. Booleans are accepted with or without quotes. */
function choice<Choice extends string>(fields: Fields, name: string, choices: readonly [Choice, ...Choice[]]): Choice {
  const value = fields[name] ?? choices[0];
  const text = typeof value === 'boolean' ? String(value) : value;
  const found = choices.find((one) => typeof text === 'string' && one === text.toLowerCase());
  if (found !== undefined) return found;
  throw invalid(`${name} is ${JSON.stringify(value).slice(0, 60)}; it must be ${choices.join(' or ')}`);
}

/** Reads an integer option, for which −1 selects the default. */
function whole(fields: Fields, name: string, fallback: number): number {
  const value = Number(fields[name] ?? fallback);
  if (Number.isSafeInteger(value) && value >= -1) return value === -1 ? fallback : value;
  throw invalid(`${name} is ${JSON.stringify(fields[name]).slice(0, 60)}; it must be a whole number`);
}

function invalid(problem: string): RestError {
  return new RestError(restCodes.invalidConsumerConfig, `Invalid consumer configuration: ${problem}`);
}
