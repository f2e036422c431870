/**
 * Helper functions for log entries and voter sets.
 */

import type { NodeId } from '@jackdaw/base';
import type { Entry, Identities, Voters } from './types.ts';

/** The approximate size of an entry's index, term and kind. */
const entryOverheadBytes = 24;
/** The size of a voter id plus its directory UUID as text. */
const identityBytes = 44;

/** Returns the size of an entry, as counted against all byte limits. */
export function entryBytes(entry: Entry): number {
  switch (entry.kind) {
    case 'normal':
      return entryOverheadBytes + entry.data.byteLength;
    case 'noop':
      return entryOverheadBytes;
    case 'identities':
      return entryOverheadBytes + entry.identities.size * identityBytes;
    case 'voters': {
      let bytes = entryOverheadBytes + entry.voters.size * identityBytes;
      for (const { data } of entry.voters.values()) bytes += data.byteLength;
      return bytes;
    }
  }
}

export function totalBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entryBytes(entry);
  return bytes;
}

/** Returns the directory ids of the active voters that have one recorded. */
export function identitiesOfVoters(voters: Voters): Identities {
  const identities = new Map<NodeId, string>();
  for (const [id, { directoryId, isVacant }] of voters) if (directoryId !== null && !isVacant) identities.set(id, directoryId);
  return identities;
}

/** Returns the ids of the voters whose votes count, excluding vacant ones. */
export function votingIds(voters: Voters): NodeId[] {
  return [...voters.keys()].filter((id) => voters.get(id)?.isVacant === false);
}
