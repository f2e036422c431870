/**
 * Reads the entity that kafka-configs works on, from `--entity-type` and its companions or from a shorthand such as `--topic`.
 */
import { UsageError } from '../../failure.ts';
import type { ScriptArgs, ScriptOptions } from '../script-args.ts';

/** The values of `--entity-type`, by the name of their shorthand option. Kafka reads the shorthands in this order. */
const entityTypes = {
  topic: 'topics',
  client: 'clients',
  user: 'users',
  broker: 'brokers',
  'broker-logger': 'broker-loggers',
  ip: 'ips',
  'client-metrics': 'client-metrics',
  group: 'groups',
} as const;

export type EntityType = keyof typeof entityTypes;
export type QuotaType = 'client' | 'user' | 'ip';

export interface Entity<Type extends EntityType = EntityType> {
  readonly type: Type;
  /** Empty for the default entity, and undefined for all entities of the type. */
  readonly name: string | undefined;
}

/** A user, a client id, both, or an IP address. */
export type QuotaEntities = readonly [Entity<QuotaType>, ...Entity<QuotaType>[]];

export type Target =
  | { readonly kind: 'resource'; readonly entity: Entity<Exclude<EntityType, QuotaType>> }
  | { readonly kind: 'quota'; readonly entities: QuotaEntities };

const allTypes = Object.keys(entityTypes) as EntityType[];
const typesWithDefault: readonly EntityType[] = ['client', 'user', 'broker', 'ip'];

export const entityOptions: ScriptOptions = {
  'entity-type': { takes: 'value', describe: Object.values(entityTypes).join(', ') },
  'entity-name': { takes: 'value', describe: "The entity's name, id or address" },
  'entity-default': { takes: 'nothing', describe: 'The default entity, in place of --entity-name' },
  ...Object.fromEntries(
    allTypes.map((type) => [type, { takes: 'value', describe: `Short for --entity-type ${entityTypes[type]} --entity-name` }]),
  ),
  ...Object.fromEntries(
    typesWithDefault.map((type) => [
      `${type}-defaults`,
      { takes: 'nothing', describe: `Short for --entity-type ${entityTypes[type]} --entity-default` },
    ]),
  ),
};

export function readTarget(args: ScriptArgs): Target {
  const shorthands = readShorthands(args);
  if (shorthands.length > 0 && args.names.some((option) => option.startsWith('entity-')))
    throw new UsageError('--entity-type, --entity-name and --entity-default cannot be combined with shorthands such as --topic');
  const entities = shorthands.length > 0 ? shorthands : readEntities(args);
  const [first, ...others] = entities;
  if (first === undefined) throw new UsageError('no entity type', 'add --entity-type, or a shorthand such as --topic NAME');
  const types = entities.map(({ type }) => type).sort();
  if (types.length > 1 && types.join() !== 'client,user')
    throw new UsageError(`only users and clients can be combined, not ${types.map((type) => entityTypes[type]).join(' and ')}`);
  for (const entity of entities) checkName(entity, args.has('alter'));
  const { type, name } = first;
  return isQuotaType(type)
    ? {
        kind: 'quota',
        entities: [{ type, name }, ...others.filter((other): other is Entity<QuotaType> => isQuotaType(other.type))],
      }
    : { kind: 'resource', entity: { type, name } };
}

function isQuotaType(type: EntityType): type is QuotaType {
  return type === 'client' || type === 'user' || type === 'ip';
}

function readShorthands(args: ScriptArgs): Entity[] {
  return [
    ...allTypes.filter((type) => args.has(type)).map((type) => ({ type, name: args.value(type) })),
    ...typesWithDefault.filter((type) => args.has(`${type}-defaults`)).map((type) => ({ type, name: '' })),
  ];
}

/** The first `--entity-name` or `--entity-default` belongs to the first `--entity-type`, and the second to the second. */
function readEntities(args: ScriptArgs): Entity[] {
  const givenNames = [...args.values('entity-name')];
  const names = args.names
    .filter((option) => option === 'entity-name' || option === 'entity-default')
    .map((option) => (option === 'entity-name' ? givenNames.shift() : ''));
  const types = args.values('entity-type');
  if (names.length > types.length)
    throw new UsageError(`${names.length} entity names for ${types.length} entity types`, 'give each name an --entity-type');
  return types.map((given, i) => {
    const type = allTypes.find((one) => entityTypes[one] === given);
    if (type !== undefined) return { type, name: names[i] };
    throw new UsageError(`--entity-type: unknown type "${given}"`, `one of ${Object.values(entityTypes).join(', ')}`);
  });
}

function checkName({ type, name }: Entity, isAltered: boolean): void {
  if (name === undefined && (isAltered || type === 'broker-logger'))
    throw new UsageError(`no entity name for ${entityTypes[type]}`, 'add --entity-name');
  if (name === '' && !typesWithDefault.includes(type))
    throw new UsageError(`${entityTypes[type]} have no default entity`, 'name one with --entity-name');
  if ((type === 'broker' || type === 'broker-logger') && !/^-?\d*$/.test(name ?? ''))
    throw new UsageError(`the entity name for ${entityTypes[type]} must be a broker id, but is "${name}"`);
}
