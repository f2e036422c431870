/**
 * Deterministic orderings of members and topics, so that every broker computes the same assignment for a group.
 */
import { uuidBytes, uuidToBytes } from '@jackdaw/protocol';
import type { AssignorInput, AssignorMember } from './input.ts';

export type MemberEntry = readonly [memberId: string, member: AssignorMember];

/**
 * Sorts static members first, by instance id, so that they keep their position across restarts. The others follow by member id.
 * (Kafka's `uniform` assignor uses hash table order.)
 */
export function membersByIdentity({ members }: AssignorInput): MemberEntry[] {
  return [...members].toSorted(compareIdentities);
}

function compareIdentities([oneId, one]: MemberEntry, [otherId, other]: MemberEntry): number {
  if (one.instanceId !== null && other.instanceId !== null) return compareTexts(one.instanceId, other.instanceId);
  if (one.instanceId !== null) return -1;
  if (other.instanceId !== null) return 1;
  return compareTexts(oneId, otherId);
}

/** Compares by UTF-16 code unit, as Java does. */
function compareTexts(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

/** Sorts by topic id in Kafka's order, which compares UUIDs as two signed 64-bit integers. */
export function topicsById<Entry extends readonly [topicId: string, ...unknown[]]>(topics: Iterable<Entry>): Entry[] {
  const entries = [...topics];
  if (entries.length < 2) return entries;
  const keyed = entries.map((entry) => ({ entry, key: orderKey(entry[0]) }));
  return keyed.sort((one, other) => compareTexts(one.key, other.key)).map(({ entry }) => entry);
}

const idBytes = new Uint8Array(uuidBytes);

/** Flips the sign bits, so that byte order matches signed numeric order. */
function orderKey(topicId: string): string {
  uuidToBytes(topicId, idBytes, 0);
  return String.fromCharCode(...idBytes.map((byte, index) => (index % 8 === 0 ? byte ^ 0x80 : byte)));
}
