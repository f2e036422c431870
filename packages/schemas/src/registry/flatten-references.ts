/**
 * Flattens a schema's transitive references into a list. The references can lead to several schemas under one name. Avro and
 * Protobuf have a single namespace, so only one of them can apply. A JSON Schema keeps them all.
 */
import type { ReferencedVersion } from '../format.ts';
import { encodeScopedName } from '../scoped-names.ts';
import type { SchemaReference } from './content-fields.ts';

export interface ReferenceGraph<Schema, Reference extends { readonly name: string }> {
  readonly root: Schema;
  referencesOf(schema: Schema): readonly Reference[];
  /** Returns a value that is identical for all references to one version. */
  targetOf(referrer: Schema, reference: Reference): object;
  /** Called once for each entry of the resulting list. */
  resolve(referrer: Schema, reference: Reference): Schema;
}

/** Chooses the version that is the fewest references away, so that a direct reference always applies. */
function nearestReferences<Schema, Reference extends { readonly name: string }>(
  graph: ReferenceGraph<Schema, Reference>,
): Map<string, Schema> {
  const nearest = new Map<string, Schema>();
  const referrers = [graph.root];
  // Referenced schemas are appended to `referrers` during the loop, which makes this a breadth-first search.
  for (const referrer of referrers) {
    for (const reference of graph.referencesOf(referrer)) {
      if (nearest.has(reference.name)) continue;
      const schema = graph.resolve(referrer, reference);
      nearest.set(reference.name, schema);
      referrers.push(schema);
    }
  }
  return depthFirstReferences({ ...graph, resolve: (_, { name }) => nearest.get(name) as Schema });
}

/**
 * Chooses the version that a depth-first search reaches first, as 0.3.0 did. This is the fallback for a stored schema that is
 * valid only with those versions.
 */
function depthFirstReferences<Schema, Reference extends { readonly name: string }>(
  graph: ReferenceGraph<Schema, Reference>,
): Map<string, Schema> {
  const ordered = new Map<string, Schema>();
  const visited = new Set<string>();
  const addReferencesOf = (referrer: Schema): void => {
    for (const reference of graph.referencesOf(referrer)) {
      if (visited.has(reference.name)) continue;
      visited.add(reference.name);
      const schema = graph.resolve(referrer, reference);
      addReferencesOf(schema);
      ordered.set(reference.name, schema);
    }
  };
  addReferencesOf(graph.root);
  return ordered;
}

/** Lists each pair of a name and a version once, nearest first, together with the documents that declare it. */
function scopedReferences<Schema extends { readonly text: string }, Reference extends { readonly name: string }>(
  graph: ReferenceGraph<Schema, Reference>,
): FlatReferences['references'] {
  const entries: { readonly name: string; readonly schema: Schema; readonly declarers: number[] }[] = [];
  const byTarget = new Map<object, Map<string, (typeof entries)[number]>>();
  const addReferencesOf = (referrer: Schema, position: number | null): void => {
    const declared = new Set<string>();
    for (const reference of graph.referencesOf(referrer)) {
      const { name } = reference;
      if (declared.has(name)) continue;
      declared.add(name);
      const target = graph.targetOf(referrer, reference);
      const byName = byTarget.get(target) ?? new Map<string, (typeof entries)[number]>();
      let entry = byName.get(name);
      if (entry === undefined) {
        entry = { name, schema: graph.resolve(referrer, reference), declarers: [] };
        byTarget.set(target, byName.set(name, entry));
        entries.push(entry);
      }
      if (position !== null) entry.declarers.push(position);
    }
  };
  addReferencesOf(graph.root, null);
  // `addReferencesOf` appends to `entries`, and this loop visits the new entries too.
  for (const [position, { schema }] of entries.entries()) addReferencesOf(schema, position);
  return entries.map((entry) => ({ name: encodeScopedName(entry), text: entry.schema.text }));
}

/** Returns every version that the references lead to if several of them share a name, and otherwise none. */
export function competingVersions<Schema extends { readonly text: string }, Reference extends SchemaReference>(
  graph: ReferenceGraph<Schema, Reference>,
): ReferencedVersion[] {
  const versions = new Map<object, ReferencedVersion>();
  const firstTargets = new Map<string, object>();
  let isNameShared = false;
  const referrers = [graph.root];
  // Referenced schemas that this loop appends to `referrers` are visited too.
  for (const referrer of referrers) {
    for (const reference of graph.referencesOf(referrer)) {
      const { name, subject, version } = reference;
      const target = graph.targetOf(referrer, reference);
      if (!firstTargets.has(name)) firstTargets.set(name, target);
      isNameShared ||= firstTargets.get(name) !== target;
      if (versions.has(target)) continue;
      const schema = graph.resolve(referrer, reference);
      versions.set(target, { subject, version, text: schema.text });
      referrers.push(schema);
    }
  }
  return isNameShared ? [...versions.values()] : [];
}

export interface FlatReferences {
  /** All transitive references: in dependency order, or nearest first for a JSON Schema. */
  readonly references: readonly { readonly name: string; readonly text: string }[];
  /**
   * The references as {@link depthFirstReferences} chooses them. Set only if it chooses different versions than those in
   * `references`.
   */
  readonly fallbackReferences?: FlatReferences['references'];
  /** The result of {@link competingVersions}, unless it is empty. */
  readonly competingVersions?: readonly ReferencedVersion[];
}

/** Returns what a codec needs. `newGraph` is called once per traversal, so that each can count against its own limits. */
export function flattenReferences<Schema extends { readonly text: string }, Reference extends SchemaReference>(
  type: string,
  newGraph: () => ReferenceGraph<Schema, Reference>,
): FlatReferences {
  const chosen = chosenReferences(type, newGraph);
  const versions = type === 'JSON' ? [] : competingVersions(newGraph());
  return versions.length === 0 ? chosen : { ...chosen, competingVersions: versions };
}

/** Returns only the versions that the schema is parsed with. */
export function chosenReferences<Schema extends { readonly text: string }, Reference extends { readonly name: string }>(
  type: string,
  newGraph: () => ReferenceGraph<Schema, Reference>,
): FlatReferences {
  if (type === 'JSON') return { references: scopedReferences(newGraph()) };
  const listOf = (schemas: ReadonlyMap<string, Schema>): FlatReferences['references'] =>
    Array.from(schemas, ([name, { text }]) => ({ name, text }));
  const nearest = nearestReferences(newGraph());
  const references = listOf(nearest);
  const fallbackReferences = listOf(depthFirstReferences(newGraph()));
  const isSame = fallbackReferences.every(({ name, text }) => nearest.get(name)?.text === text);
  return isSame ? { references } : { references, fallbackReferences };
}
