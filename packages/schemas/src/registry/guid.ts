/**
 * Computes a schema's GUID, which is the same in every registry: an MD5 of its text, references and rules, in the order that
 * Confluent's registry uses. Clients may send it in a record header.
 */
import protobuf from 'protobufjs';
import type { ContentFields, JsonObject } from './content-fields.ts';

/**
 * Returns the MD5 of the concatenated parts as 32 hex digits, with strings encoded as UTF-8. It is injected because this
 * package has no hash implementation.
 */
export type Md5 = (parts: readonly (string | Uint8Array)[]) => string;

type Parts = (string | Uint8Array)[];

const one = new Uint8Array([1]);

export function guidOf({ text, references, metadata, ruleSet, md5: stored }: ContentFields, md5: Md5): string {
  if (stored !== undefined) return dashed(hexOfBase64(stored));
  const parts: Parts = [text];
  for (const { name, subject, version } of references) parts.push(name, subject, int32(version));
  const metadataHashed = metadata === null ? [] : [one, ...metadataParts(metadata)];
  const ruleSetHashed = ruleSet === null ? [] : [one, ...ruleSetParts(ruleSet)];
  return dashed(md5([...parts, ...metadataHashed, ...ruleSetHashed]));
}

function hexOfBase64(text: string): string {
  const bytes = new Uint8Array(protobuf.util.base64.length(text));
  protobuf.util.base64.decode(text, bytes, 0);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

function dashed(hex: string): string {
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-');
}

/** Returns the metadata's parts to hash. Maps and sets are sorted, so that their order does not affect the GUID. */
function metadataParts({ tags, properties, sensitive }: JsonObject): Parts {
  return [
    ...sortedEntries(tags).flatMap(([name, values]) => [name, ...sortedTexts(values)]),
    ...sortedEntries(properties).flatMap(([name, value]) => texts(name, value)),
    ...sortedTexts(sensitive),
  ];
}

function ruleSetParts({ migrationRules, domainRules, encodingRules, enableAt }: JsonObject): Parts {
  const rules = [migrationRules, domainRules, encodingRules].flatMap((list) => (Array.isArray(list) ? (list as unknown[]) : []));
  return [...rules.flatMap(ruleParts), ...texts(enableAt)];
}

function ruleParts(rule: unknown): Parts {
  if (typeof rule !== 'object' || rule === null) return [];
  const fields = rule as JsonObject;
  return [
    ...texts(fields['name'], fields['doc'], fields['kind'], fields['mode'], fields['type']),
    ...sortedTexts(fields['tags']),
    ...sortedEntries(fields['params']).flatMap(([name, value]) => texts(name, value)),
    ...texts(fields['expr'], fields['onSuccess'], fields['onFailure']),
    ...(fields['disabled'] === true ? [one] : []),
  ];
}

function texts(...values: readonly unknown[]): string[] {
  return values.filter((value) => typeof value === 'string');
}

function sortedTexts(values: unknown): string[] {
  return Array.isArray(values) ? (values as unknown[]).filter((value) => typeof value === 'string').toSorted() : [];
}

function sortedEntries(map: unknown): [string, unknown][] {
  return typeof map === 'object' && map !== null ? Object.entries(map).toSorted(([a], [b]) => (a < b ? -1 : 1)) : [];
}

function int32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setInt32(0, value);
  return bytes;
}
