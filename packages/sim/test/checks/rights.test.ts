/**
 * Tests the checks that compare authorization results with the ACLs that the broker had while the request was in flight.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { CheckFailure } from '../../src/checks/check.ts';
import { Rights } from '../../src/checks/rights.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import type { Right } from '../../src/history/history.ts';

const nobody = {} as SimCluster;
const process = 'guest-1';

class Timeline {
  readonly #rights = new Rights();
  #appliedIndex = 0;

  /** Makes node 1 apply metadata with these ACLs. A "+" prefix allows the operation, and a "-" prefix denies it. */
  applies(...entries: string[]): this {
    const acls = entries.map((text) => ({
      resourceType: AclResource.TOPIC,
      resourceName: 'guests',
      patternType: AclPattern.LITERAL,
      principal: 'User:guest',
      host: '*',
      operation: AclOperation[text.slice(1) as Right],
      permissionType: text.startsWith('+') ? AclPermission.ALLOW : AclPermission.DENY,
    }));
    const image = { appliedIndex: ++this.#appliedIndex, access: { acls: new Map(acls.entries()) } };
    this.#rights.onEvent({ node: { id: 1 }, services: { image: () => image } } as unknown as LiveNode);
    return this;
  }

  records(type: 'invoke' | 'served' | 'refused' | 'info', right: Right = 'READ'): this {
    this.#rights.onHistory(nobody, { op: 'right', type, process, nodeId: 1, right });
    return this;
  }
}

function failsWith(check: string, work: () => void): void {
  assert.throws(work, (error) => error instanceof CheckFailure && error.check === check);
}

test('F16: an authorized request must have been allowed at some point while it was in flight', () => {
  new Timeline().applies('+READ').records('invoke').records('served');
  new Timeline().applies('+READ').records('invoke').applies().records('served');
  new Timeline().applies().records('invoke').applies('+READ').records('served');
  failsWith('ServedByRight', () => new Timeline().applies('+READ').applies().records('invoke').records('served'));
  failsWith('ServedByRight', () => new Timeline().applies('+READ', '-READ').records('invoke').records('served'));
});

test('F16: a denied request must have been forbidden at some point while it was in flight', () => {
  new Timeline().applies('+READ').records('invoke').applies().applies('+READ').records('refused');
  new Timeline().applies('+READ').records('invoke', 'WRITE').records('refused', 'WRITE');
  failsWith('RefusedByRight', () => new Timeline().applies('+READ').records('invoke').records('refused'));
});

test('F16: permission to read or write a topic implies permission to describe it, even if reading is denied', () => {
  new Timeline().applies('+WRITE', '-READ').records('invoke', 'DESCRIBE').records('served', 'DESCRIBE');
  failsWith('RefusedByRight', () => new Timeline().applies('+READ').records('invoke', 'DESCRIBE').records('refused', 'DESCRIBE'));
});

test('F17: a response to an unauthenticated request fails the check immediately', () => {
  failsWith('LoginComesFirst', () => new Rights().onHistory(nobody, { op: 'intruded', process, request: 'Metadata' }));
});
