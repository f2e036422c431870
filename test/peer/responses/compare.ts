/**
 * Compares two responses field by field. Cluster-specific values (ids, ports, directories, times and sizes) are first replaced
 * by placeholders, unordered lists are sorted, and error messages are compared only by their presence.
 */
import type { Side } from './side.ts';

export interface FieldDifference {
  /** The field's path from the root. Named list elements appear by name, as in `topics(led).errorCode`. */
  readonly path: string;
  readonly kafka: unknown;
  readonly jackdaw: unknown;
}

/** The numeric fields whose values depend on timing or on the machine. */
const measured: ReadonlySet<string> = new Set([
  'throttleTimeMs',
  'finalizedFeaturesEpoch',
  'producerId',
  'totalBytes',
  'usableBytes',
  'partitionSize',
  'lastFetchTimestamp',
  'lastCaughtUpTimestamp',
  'lastTimestamp',
]);
const texts: ReadonlySet<string> = new Set(['errorMessage', 'batchIndexErrorMessage', 'statusDetail']);
/** Values from here on are treated as wall-clock times. The test requests use smaller timestamps. */
const firstWallMs = 1_700_000_000_000;
const uuidPattern = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;

export function normalize(side: Side, value: unknown, field = ''): unknown {
  if (value instanceof Uint8Array) return `hex ${Buffer.from(value).toString('hex')}`;
  if (Array.isArray(value)) {
    return sorted(value.filter((one) => !isOfTransactions(one)).map((one: unknown) => normalize(side, one, field)));
  }
  if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, normalize(side, one, name)]));
  }
  if (typeof value === 'string') return texts.has(field) && value !== '' ? 'a text' : normalizeText(side, value, field);
  if (typeof value !== 'number') return value;
  if (field === 'port' && value > 0) return `port of broker ${side.ports.indexOf(value) + 1}`;
  if (value >= firstWallMs && value < 2 * firstWallMs) return 'a time';
  if (field === 'controllerId') return side.ports.length >= value && value > 0 ? 'a broker' : value;
  return measured.has(field) && value >= 0 ? 'a number' : value;
}

/** Whether this is the transaction state topic, which Kafka creates on the first coordinator lookup. */
function isOfTransactions(one: unknown): boolean {
  return isObject(one) && (one['name'] === '__transaction_state' || one['resourceName'] === '__transaction_state');
}

function normalizeText(side: Side, text: string, field: string): string {
  if (field === 'topicId' && !side.knows(text)) return 'an id';
  let result = text.replaceAll(side.clusterId, '<cluster id>').replaceAll(uuidPattern, '<uuid>');
  for (const [name, id] of side.topicIds) result = result.replaceAll(id, `<id of ${name}>`);
  for (const [i, directory] of side.logDirs.entries()) result = result.replaceAll(directory, `<log dir of broker ${i + 1}>`);
  for (const [i, port] of side.ports.entries()) result = result.replaceAll(`:${port}`, `:<port of broker ${i + 1}>`);
  return result;
}

/** Sorts a list of structs, whose order clients cannot rely on. A list of numbers, such as replicas, keeps its order. */
function sorted(list: readonly unknown[]): unknown[] {
  if (!list.every((one) => typeof one === 'object')) return [...list];
  return list
    .map((one) => [JSON.stringify(one), one] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([, one]) => one);
}

export function differences(kafka: unknown, jackdaw: unknown, path = ''): FieldDifference[] {
  if (Array.isArray(kafka) && Array.isArray(jackdaw)) {
    if (kafka.length !== jackdaw.length || !kafka.some(isObject)) {
      if (JSON.stringify(kafka) === JSON.stringify(jackdaw)) return [];
      const [theirs, ours] = [byName(kafka), byName(jackdaw)];
      return theirs === null || ours === null ? [{ path, kafka, jackdaw }] : namedDifferences(theirs, ours, path);
    }
    return kafka.flatMap((one, i) => differences(one, jackdaw[i], `${path}${nameOf(one, jackdaw[i])}`));
  }
  if (isObject(kafka) && isObject(jackdaw)) {
    return Object.keys(kafka).flatMap((name) => differences(kafka[name], jackdaw[name], path === '' ? name : `${path}.${name}`));
  }
  return Object.is(kafka, jackdaw) ? [] : [{ path, kafka, jackdaw }];
}

type Named = ReadonlyMap<string, unknown>;

/** Indexes a list by name. Returns null if any element has no name or a duplicate one. */
function byName(list: readonly unknown[]): Named | null {
  const named = new Map(
    list.flatMap((one): [string, unknown][] => (isObject(one) && typeof one['name'] === 'string' ? [[one['name'], one]] : [])),
  );
  return named.size === list.length && named.size > 0 ? named : null;
}

/** Compares named lists of different lengths, reporting missing elements and the differences in the others. */
function namedDifferences(kafka: Named, jackdaw: Named, path: string): FieldDifference[] {
  return [...new Set([...kafka.keys(), ...jackdaw.keys()])].flatMap((name) => {
    const [theirs, ours] = [kafka.get(name) ?? 'nothing', jackdaw.get(name) ?? 'nothing'];
    return differences(theirs, ours, `${path}(${name})`);
  });
}

function nameOf(kafka: unknown, jackdaw: unknown): string {
  if (!isObject(kafka) || !isObject(jackdaw)) return '';
  const { name } = kafka;
  return typeof name === 'string' && name !== '' && name === jackdaw['name'] ? `(${name})` : '';
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
