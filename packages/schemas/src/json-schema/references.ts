/**
 * Resolves a `$ref` to a JSON pointer target, a subschema with an `$id` or anchor, or a registered reference by its name. URIs
 * are only identifiers, and nothing is ever fetched.
 *
 * Ids are not unique in practice, because schemas are copied from templates. So each document has its own index, and the document
 * that contains a reference is always searched first. Names are not unique either, so that document's own references come next.
 */
import type { Imports } from '../format.ts';
import { decodeScopedName } from '../scoped-names.ts';
import { dialectOf, metaSchema, type Dialect } from './dialects.ts';
import { isArray, isObject, parseJson, property, stringAt, type Json, type JsonObject } from './json-value.ts';
import { resolveUri, splitFragment } from './uris.ts';

/** The base URI, document and draft that apply to a subschema. */
export interface SchemaScope {
  readonly base: string;
  readonly document: Json;
  /** The schema resource: the nearest enclosing schema with an id of its own, or else the document. */
  readonly resource: Json;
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

/** The registered references that one imported document declares. */
interface OwnReferences {
  readonly byName: Map<string, Json>;
  /**
   * The referenced schemas, keyed both by their reference name resolved against the declaring document's id, and by their own id.
   */
  readonly byAddress: Map<string, Json>;
}

export class References {
  readonly #scopes = new Map<Json, SchemaScope>();
  readonly #indexes = new Map<Json, UriIndex>();
  /** The first document that declares each URI. */
  readonly #documents = new UriIndex();
  /** Before draft 2019-09, an id next to a `$ref` does not change the base URI of that reference. */
  readonly #outerBases = new Map<Json, string>();
  readonly #byName = new Map<string, Json>();
  /** The registered references, by their names resolved against the root's id. */
  readonly #byAddress = new Map<string, Json>();
  readonly #ownReferences = new Map<Json, OwnReferences>();

  constructor(root: Json, imports: Imports, parse = parseJson) {
    this.#addDocument(root, '');
    const base = this.#baseOf(root);
    const imported = Array.from(imports, ([key, text]) => {
      const { name, declarers } = decodeScopedName(key);
      const document = parse(`the reference ${name}`, text);
      const address = resolveUri(base, name);
      this.#addDocument(document, address);
      if (!this.#byName.has(name)) this.#byName.set(name, document);
      if (!this.#byAddress.has(address)) this.#byAddress.set(address, document);
      return { name, declarers, document };
    });
    for (const { name, declarers, document } of imported) {
      for (const declarer of declarers) this.#addOwnReference(imported[declarer]?.document, name, document);
    }
  }

  scopeOf(schema: JsonObject): SchemaScope {
    const scope = this.#scopes.get(schema);
    if (scope === undefined) throw new Error('an object that is in no document');
    return scope;
  }

  /** Resolves `reference` as it appears in the subschema `from`. Returns undefined if there is no target. */
  find(from: JsonObject, reference: string): Json | undefined {
    const { base, document, resource } = this.scopeOf(from);
    const [name, fragment] = splitFragment(reference);
    if (name === '') return this.#atFragment(resource, fragment) ?? at(document, fragment);
    const outerBase = this.#outerBases.get(from);
    const found = outerBase === undefined ? undefined : this.#resolve(outerBase, document, reference);
    return found ?? this.#resolve(base, document, reference);
  }

  #baseOf(document: Json): string {
    return isObject(document) ? this.scopeOf(document).base : '';
  }

  #addOwnReference(declarer: Json | undefined, name: string, document: Json): void {
    if (!isObject(declarer)) return;
    const own = this.#ownReferences.get(declarer) ?? { byName: new Map<string, Json>(), byAddress: new Map<string, Json>() };
    this.#ownReferences.set(declarer, own);
    own.byName.set(name, document);
    own.byAddress.set(resolveUri(this.#baseOf(declarer), name), document);
    const [id] = splitFragment(this.#baseOf(document));
    if (hasId(document) && !own.byAddress.has(id)) own.byAddress.set(id, document);
  }

  #resolve(base: string, document: Json, reference: string): Json | undefined {
    const uri = resolveUri(base, reference);
    const [address, fragment] = splitFragment(uri);
    const [name] = splitFragment(reference);
    const own = this.#ownReferences.get(document);
    const ownAtAddress = own?.byAddress.get(address);
    // An imported document without an id gets the name under which it was imported as its address. If the document has its own
    // reference with that same name, a `$ref` to the name means that reference, and not the document itself.
    const isShadowed = ownAtAddress !== undefined && address === this.#baseOf(document) && !hasId(document);
    const local = isShadowed ? undefined : this.#declaredIn(document, uri);
    if (local !== undefined) return local;
    if (ownAtAddress !== undefined) return this.#atFragment(ownAtAddress, fragment);
    const named = own?.byName.get(name) ?? this.#byName.get(name);
    // A registered name takes precedence over an id that some other document declares.
    const isNamedAtAddress = named !== undefined && this.#indexes.get(named)?.get(address) === named;
    const registered = isNamedAtAddress ? named : (this.#byAddress.get(address) ?? this.#byName.get(address));
    const found =
      registered === undefined
        ? this.#declaredIn(this.#documents.get(uri) ?? this.#documents.get(address), uri)
        : this.#atFragment(registered, fragment);
    return found ?? this.#atFragment(named, fragment) ?? this.#atFragment(this.#metaSchema(address), fragment);
  }

  /** Looks up a URI among the ids and anchors of one document. */
  #declaredIn(document: Json | undefined, uri: string): Json | undefined {
    const index = document === undefined ? undefined : this.#indexes.get(document);
    const [address, fragment] = splitFragment(uri);
    return index?.get(uri) ?? this.#atFragment(index?.get(address), fragment);
  }

  /** Looks up an anchor or a JSON pointer in a schema resource. */
  #atFragment(resource: Json | undefined, fragment: string): Json | undefined {
    if (resource === undefined || fragment === '') return resource;
    const scope = this.#scopes.get(resource);
    const anchored = scope && this.#indexes.get(scope.document)?.get(resolveUri(scope.base, `#${fragment}`));
    return anchored ?? at(resource, fragment);
  }

  #metaSchema(address: string): Json | undefined {
    const document = metaSchema(address);
    if (document !== undefined) this.#addDocument(document, address);
    return document;
  }

  #addDocument(document: Json, address: string): void {
    this.#add(document, { base: address, document, resource: document, dialect: dialectOf(document) }, 'schema');
  }

  /** Recursively indexes each object's base URI, `$id` and anchors. */
  #add(value: Json, outer: SchemaScope, position: Position): void {
    if (isArray(value)) for (const item of value) this.#add(item, outer, position);
    if (!isObject(value) || this.#scopes.has(value)) return;
    const { document, dialect } = outer;
    const id = stringAt(value, dialect.idKeyword);
    const scope = id === undefined ? outer : scopeWithId(outer, value, id);
    this.#scopes.set(value, scope);
    const uris = id === undefined ? [] : [scope.base];
    if (value === document) uris.push(outer.base);
    else if (scope.base !== outer.base && !dialect.isModern) this.#outerBases.set(value, outer.base);
    for (const keyword of ['$anchor', '$dynamicAnchor']) {
      const anchor = stringAt(value, keyword);
      if (anchor !== undefined) uris.push(resolveUri(scope.base, `#${anchor}`));
    }
    for (const uri of uris) {
      const index = this.#indexes.get(document) ?? new UriIndex();
      this.#indexes.set(document, index);
      index.add(uri, value, position);
      this.#documents.add(uri, document, position);
    }
    for (const [key, inner] of Object.entries(value)) this.#add(inner, scope, positionUnder(position, key));
  }
}

/** Keeps the first value for each URI. An empty fragment is ignored. */
class UriIndex {
  readonly #inSchemas = new Map<string, Json>();
  /** Ids and anchors outside subschemas. The standard ignores them, but some schemas keep definitions in such places. */
  readonly #stray = new Map<string, Json>();

  add(uri: string, value: Json, position: Position): void {
    const values = position === 'schema' ? this.#inSchemas : this.#stray;
    const key = uri.replace(/#$/, '');
    if (!values.has(key)) values.set(key, value);
  }

  get(uri: string): Json | undefined {
    const key = uri.replace(/#$/, '');
    return this.#inSchemas.get(key) ?? this.#stray.get(key);
  }
}

function hasId(document: Json): boolean {
  return isObject(document) && stringAt(document, dialectOf(document).idKeyword) !== undefined;
}

function scopeWithId(outer: SchemaScope, schema: JsonObject, id: string): SchemaScope {
  const base = resolveUri(outer.base, id);
  const [name, fragment] = splitFragment(id);
  // Before draft 2019-09, an id that only adds a fragment to the base URI is an anchor.
  const isAnchor = name === '' || (fragment !== '' && splitFragment(base)[0] === splitFragment(outer.base)[0]);
  if (isAnchor) return { ...outer, base };
  // An embedded schema with its own id may declare its own draft in `$schema`. A draft before 2019-09 is ignored there, because
  // it is usually left over from a template.
  const declared = dialectOf(schema);
  return { ...outer, base, resource: schema, dialect: declared.isModern ? declared : outer.dialect };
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
