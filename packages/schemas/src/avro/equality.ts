/**
 * Checks whether two definitions of a type are equal, so that a schema may contain both (Java's `Schema.equals`). Docs and
 * aliases are ignored.
 */
import { isArray, isObject, type Json } from '../json.ts';
import type { Budget } from './budget.ts';
import type { AvroSchema, Field, NamedType } from './schema.ts';

export function isEqual(a: AvroSchema, b: AvroSchema, budget: Budget): boolean {
  if (a === b) return true;
  budget.enter();
  const result = isAlike(a, b, budget);
  budget.leave();
  return result;
}

function isAlike(a: AvroSchema, b: AvroSchema, budget: Budget): boolean {
  if (a.type === 'reference' || b.type === 'reference') return false;
  if (a.type === 'union' && b.type === 'union') {
    return areEqual(a.branches, b.branches, (one, other) => isEqual(one, other, budget));
  }
  if (a.type === 'union' || b.type === 'union') return false;
  if (a.type !== b.type || !isSameJson(a.properties, b.properties, budget)) return false;
  if ('element' in a) return 'element' in b && isEqual(a.element, b.element, budget);
  return !('name' in a) || ('name' in b && isSameNamed(a, b, budget));
}

function isSameNamed(a: NamedType, b: NamedType, budget: Budget): boolean {
  if (a.name.full !== b.name.full) return false;
  if (a.type === 'fixed') return b.type === 'fixed' && a.size === b.size;
  if (a.type === 'enum') return b.type === 'enum' && areEqual(a.symbols, b.symbols, (one, other) => one === other);
  return b.type === 'record' && areEqual(a.fields, b.fields, (one, other) => isSameField(one, other, budget));
}

function isSameField(a: Field, b: Field, budget: Budget): boolean {
  if (a.name !== b.name || a.order !== b.order || !isSameJson(a.properties, b.properties, budget)) return false;
  return isSameJson(a.defaultValue, b.defaultValue, budget) && isEqual(a.schema, b.schema, budget);
}

function isSameJson(a: Json | undefined, b: Json | undefined, budget: Budget): boolean {
  budget.spend(1);
  if (isArray(a)) return isArray(b) && areEqual(a, b, (one, other) => isSameJson(one, other, budget));
  if (!isObject(a)) return Object.is(a, b);
  return (
    isObject(b) && a.size === b.size && [...a].every(([name, value]) => b.has(name) && isSameJson(value, b.get(name), budget))
  );
}

function areEqual<T>(a: readonly T[], b: readonly T[], isSame: (a: T, b: T) => boolean): boolean {
  return a.length === b.length && a.every((item, index) => isSame(item, b[index] as T));
}
