/**
 * Resolves a `$ref` to a JSON pointer target, a subschema with an `$id` or anchor, or a registered reference by its name. URIs
 * are only identifiers, and nothing is ever fetched.
 */
import type { Imports } from '../format.ts';
import { dialectOf, metaSchema, type Dialect } from './dialects.ts';
import { isArray, isObject, parseJson, property, stringAt, type Json, type JsonObject } from './json-value.ts';
import { resolveUri, splitFragment } from './uris.ts';

/** The base URI, document and draft that apply to a subschema. */
export interface SchemaScope {
  readonly base: string;
  readonly document: Json;
  readonly dialect: Dialect;
}

/** Keywords whose value is a subschema or a list of them. */
const schemaKeywords: ReadonlySet<string> = new Set([
  'allOf',
  'anyOf',
  'oneOf',
  'not',
  'if',
  'then',
  'else',
  'items',
  'prefixItems',
  'additionalItems',
  'unevaluatedItems',
  'contains',
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
]);
/** Keywords whose value maps names to subschemas. */
const schemaMapKeywords: ReadonlySet<string> = new Set([
  'properties',
  'patternProperties',
  'dependencies',
  'dependentSchemas',
  'definitions',
  '$defs',
]);

/** `other` is data, such as an `enum` value, or anything under an unknown keyword. */
type Position = 'schema' | 'schemaMap' | 'other';

export class References {
  readonly #scopes = new Map<Json, SchemaScope>();
  readonly #byUri = new Map<string, Json>();
  /** Ids and anchors outside subschemas. The standard ignores them, but some schemas keep definitions in such places. */
  readonly #byStrayUri = new Map<string, Json>();
  /** Before draft 2019-09, an id next to a `$ref` does not change the base URI of that reference. */
  readonly #outerBases = new Map<Json, string>();
  readonly #byName = new Map<string, Json>();

  constructor(root: Json, imports: Imports, parse = parseJson) {
    const dialect = dialectOf(root);
    const base = isObject(root) ? (stringAt(root, dialect.idKeyword) ?? '') : '';
    this.#add(root, { base, document: root, dialect });
    for (const [name, text] of imports) {
      const document = parse(`the reference ${name}`, text);
      this.#add(document, { base: resolveUri(base, name), document, dialect: dialectOf(document) });
      this.#byName.set(name, document);
    }
  }

  scopeOf(schema: JsonObject): SchemaScope {
    const scope = this.#scopes.get(schema);
    if (scope === undefined) throw new Error('an object that is in no document');
    return scope;
  }

  /** Resolves `reference` as it appears in the subschema `from`. Returns undefined if there is no target. */
  find(from: JsonObject, reference: string): Json | undefined {
    const { base, document } = this.scopeOf(from);
    const outerBase = reference.startsWith('#') ? undefined : this.#outerBases.get(from);
    const found = outerBase === undefined ? undefined : this.#resolve(outerBase, document, reference);
    return found ?? this.#resolve(base, document, reference);
  }

  #named(uri: string): Json | undefined {
    return this.#byUri.get(uri) ?? this.#byStrayUri.get(uri);
  }

  #resolve(base: string, document: Json, reference: string): Json | undefined {
    const uri = resolveUri(base, reference);
    const named = this.#named(uri.endsWith('#') ? uri.slice(0, -1) : uri);
    if (named !== undefined) return named;
    const [address, fragment] = splitFragment(uri);
    const [name] = splitFragment(reference);
    const candidates = [this.#named(address), this.#byName.get(name), name === '' ? document : this.#metaSchema(address)];
    for (const candidate of candidates) {
      const found = candidate === undefined ? undefined : at(candidate, fragment);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #metaSchema(address: string): Json | undefined {
    const document = metaSchema(address);
    if (document !== undefined) this.#add(document, { base: address, document, dialect: dialectOf(document) });
    return document;
  }

  /** Recursively indexes each object's base URI, `$id` and anchors. */
  #add(value: Json, scope: SchemaScope, position: Position = 'schema'): void {
    if (isArray(value)) for (const item of value) this.#add(item, scope, position);
    if (!isObject(value) || this.#scopes.has(value)) return;
    const id = stringAt(value, scope.dialect.idKeyword);
    const base = id === undefined ? scope.base : resolveUri(scope.base, id);
    const here = base === scope.base ? scope : { ...scope, base };
    this.#scopes.set(value, here);
    if (value === scope.document) this.#name(scope.base, value, position);
    else if (here !== scope && !scope.dialect.isModern) this.#outerBases.set(value, scope.base);
    if (id !== undefined) this.#name(base, value, position);
    for (const keyword of ['$anchor', '$dynamicAnchor']) {
      const anchor = stringAt(value, keyword);
      if (anchor !== undefined) this.#name(`${splitFragment(base)[0]}#${anchor}`, value, position);
    }
    for (const [key, inner] of Object.entries(value)) this.#add(inner, here, positionUnder(position, key));
  }

  #name(uri: string, value: Json, position: Position): void {
    const names = position === 'schema' ? this.#byUri : this.#byStrayUri;
    const name = uri.endsWith('#') ? uri.slice(0, -1) : uri;
    if (!names.has(name)) names.set(name, value);
  }
}

function positionUnder(position: Position, key: string): Position {
  if (position !== 'schema') return position === 'schemaMap' ? 'schema' : 'other';
  if (schemaKeywords.has(key)) return 'schema';
  return schemaMapKeywords.has(key) ? 'schemaMap' : 'other';
}

/** Follows a JSON pointer (RFC 6901). */
function at(document: Json, pointer: string): Json | undefined {
  if (pointer === '') return document;
  if (!pointer.startsWith('/')) return undefined;
  const names = decoded(pointer)
    .slice(1)
    .split('/')
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
  const found = follow(document, names);
  // Like Confluent's registry, fall back to `definitions` for a `$defs` pointer.
  return found === undefined && names[0] === '$defs' ? follow(document, ['definitions', ...names.slice(1)]) : found;
}

function follow(document: Json, names: readonly string[]): Json | undefined {
  let found: Json | undefined = document;
  for (const name of names) {
    if (isArray(found)) found = found[Number(name)];
    else found = isObject(found) ? property(found, name) : undefined;
  }
  return found;
}

function decoded(fragment: string): string {
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}
