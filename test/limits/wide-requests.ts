/**
 * Generates, from the message definitions, a request for every array of every API in which that array is very long.
 *
 * Other fields get values that pass validation, so that the handler gets as far as the array.
 */
import { apiDefinitions, uuidOf, type ApiDefinition, type MessageSchema } from '@jackdaw/protocol';

type Struct = MessageSchema['shape'];
type Shape = Struct['fields'][number][1]['shape'];

export interface WideCase {
  readonly api: ApiDefinition;
  readonly version: number;
  /** Field names from the request down to the long array. */
  readonly path: readonly string[];
}

export interface Filling {
  readonly count: number;
  /** If true, the elements name distinct, mostly nonexistent resources. Otherwise they all name the same existing one. */
  readonly isDistinct: boolean;
  /** The name of the topic, group and transaction that the request refers to. */
  readonly name: string;
  readonly topicId: string;
}

const numbers: ReadonlyMap<string, number> = new Map([
  ['acks', 1],
  ['replicaId', -1],
  ['resourceType', 2],
  ['generationIdOrMemberEpoch', -1],
  ['sessionTimeoutMs', 6_000],
  ['rebalanceTimeoutMs', 100],
  ['timeoutMs', 1_000],
  ['maxBytes', 1_000_000],
  ['maxRecords', 10],
  ['timestamp', -1],
]);

/** Returns one case per array, using the newest API version that has it. */
export function wideCases(): WideCase[] {
  const cases = new Map<string, WideCase>();
  for (const api of apiDefinitions.values()) {
    for (let version = api.minVersion; !api.brokerOnly && version <= api.maxVersion; version++) {
      for (const path of arrayPaths(api.request.shape, version)) cases.set(`${api.name} ${path.join()}`, { api, version, path });
    }
  }
  return [...cases.values()];
}

function arrayPaths(shape: Shape, version: number): string[][] {
  if (shape.kind === 'array') return [[], ...arrayPaths(shape.element, version)];
  if (shape.kind !== 'struct') return [];
  return fieldsOf(shape, version).flatMap(([name, field]) => arrayPaths(field.shape, version).map((path) => [name, ...path]));
}

function fieldsOf({ fields }: Struct, version: number): Struct['fields'] {
  return fields.filter(([, { versions }]) => version >= versions[0] && version <= versions[1]);
}

interface Position extends Filling {
  readonly version: number;
  /** The remaining path to the long array, or null for fields that are not on that path. */
  readonly path: readonly string[] | null;
  /** The element's index if elements are distinct, and otherwise 0. */
  readonly index: number;
}

export function wideBody({ api, version, path }: WideCase, filling: Filling): unknown {
  return valueOf('', api.request.shape, { ...filling, version, path, index: 0 });
}

function valueOf(name: string, shape: Shape, at: Position): unknown {
  const { path, index } = at;
  switch (shape.kind) {
    case 'struct':
      return structOf(shape, at);
    case 'array':
      if (path === null) return [];
      if (path.length > 0) return [valueOf(name, shape.element, at)];
      return Array.from({ length: at.count }, (_, i) =>
        valueOf(name, shape.element, { ...at, path: null, index: at.isDistinct ? i : 0 }),
      );
    case 'string':
      return index === 0 ? at.name : `n${index}`;
    case 'uuid':
      return index === 0 ? at.topicId : uuidOf(Buffer.from(String(index).padStart(16)));
    case 'boolean':
      return false;
    case 'bytes':
    case 'records':
      return new Uint8Array(0);
    default:
      return numbers.get(name) ?? (shape.kind === 'int32' || shape.kind === 'int64' ? index : 0);
  }
}

function structOf(shape: Struct, at: Position): unknown {
  const value: Record<string, unknown> = {};
  for (const [name, field] of fieldsOf(shape, at.version)) {
    const path = at.path?.[0] === name ? at.path.slice(1) : null;
    const isLeftOut =
      path === null && (field.tag !== null || /^(serverAssignor|subscribedTopicRegex|transactionalIdPattern)$/.test(name));
    // A classic member joins without an id.
    const isNewMember = name === 'memberId' && shape.fields.some(([other]) => other === 'protocols');
    if (!isLeftOut) value[name] = isNewMember ? '' : valueOf(name, field.shape, { ...at, path });
  }
  return value;
}
