/**
 * Tests the check that a leader changes voter identities only after committing an entry in its own term.
 */
import { test } from 'node:test';
import type { Entry } from '@jackdaw/raft';
import { expectReadmission } from '../../src/checks/raft-identities.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import { assertCheckFails } from './fakes.ts';

/** Makes the leader of term 3 propose an identity for node 2. The leader's last committed entry is from `committedTerm`. */
function propose(committedTerm: number): void {
  const storage = { term: () => committedTerm };
  const quorum = { storage, status: { role: 'leader', term: 3, commitIndex: 8 } };
  const live = { services: { quorum }, label: 'node 1, start 1' } as unknown as LiveNode;
  const entry: Entry = { kind: 'identities', index: 9, term: 3, identities: new Map([[2, 'directory-2']]) };
  expectReadmission(live, { entry, committed: new Map(), disks: new Map() });
}

test('an identity change before the leader has committed an entry of its term is detected (ReadmittedInOwnTerm, E8)', () => {
  assertCheckFails('ReadmittedInOwnTerm', () => propose(2));
  propose(3);
});
