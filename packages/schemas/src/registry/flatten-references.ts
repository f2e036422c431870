/**
 * Flattens a schema's transitive references into one text per name, in dependency order. The references can lead to several
 * versions under one name, and only one of them can apply.
 */

export interface ReferenceGraph<Schema, Reference extends { readonly name: string }> {
  readonly root: Schema;
  referencesOf(schema: Schema): readonly Reference[];
  /** Called once for each name. */
  resolve(referrer: Schema, reference: Reference): Schema;
}

/** Chooses the version that is the fewest references away, so that a direct reference always applies. */
function nearestReferences<Schema, Reference extends { readonly name: string }>(
  graph: ReferenceGraph<Schema, Reference>,
): Map<string, Schema> {
  const nearest = new Map<string, Schema>();
  const referrers = [graph.root];
  // The list grows during this loop.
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

export interface FlatReferences {
  /** All transitive references, in dependency order. */
  readonly references: readonly { readonly name: string; readonly text: string }[];
  /** The result of {@link depthFirstReferences}, if it has other versions. */
  readonly fallbackReferences?: FlatReferences['references'];
}

/** `newGraph` is called once per traversal, so that each can count against its own limits. */
export function flattenReferences<Schema extends { readonly text: string }, Reference extends { readonly name: string }>(
  newGraph: () => ReferenceGraph<Schema, Reference>,
): FlatReferences {
  const listOf = (schemas: ReadonlyMap<string, Schema>): FlatReferences['references'] =>
    Array.from(schemas, ([name, { text }]) => ({ name, text }));
  const nearest = nearestReferences(newGraph());
  const references = listOf(nearest);
  const fallbackReferences = listOf(depthFirstReferences(newGraph()));
  const isSame = fallbackReferences.every(({ name, text }) => nearest.get(name)?.text === text);
  return isSame ? { references } : { references, fallbackReferences };
}
