/**
 * Tests the checks that a controller is active only during the term in which its node leads the quorum.
 */
import { test } from 'node:test';
import { controllerTerm } from '../../src/checks/controller-term.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import { assertCheckFails } from './fakes.ts';

function nodeWith(active: number | null, role: 'leader' | 'follower', term: number): LiveNode {
  const services = { quorum: { softState: { role, term, leaderId: null } } };
  return { node: { broker: { controllerTerm: active } }, services, label: 'node 1, start 1' } as unknown as LiveNode;
}

test('a controller from an earlier term, or on a follower, is detected (ControllerIsOfItsTerm, E11)', () => {
  assertCheckFails('ControllerIsOfItsTerm', () => controllerTerm.onEvent(nodeWith(3, 'leader', 5)));
  assertCheckFails('ControllerIsOfItsTerm', () => controllerTerm.onEvent(nodeWith(3, 'follower', 3)));
});

test('a quorum leader passes with a controller of its current term, or with no controller', () => {
  controllerTerm.onEvent(nodeWith(3, 'leader', 3));
  controllerTerm.onEvent(nodeWith(null, 'leader', 3));
});

function rejectProposalOn(status: { role: 'leader' | 'follower'; transferringTo: number | null }): void {
  const services = { quorum: { status: { ...status, term: 3 } }, image: () => ({ clusterId: 'a' }) };
  const live = { services, label: 'node 1, start 1' } as unknown as LiveNode;
  controllerTerm.onMark?.(live, 'broker: controller begins again from what is committed');
}

test('a proposal rejected after a step-down or during a leadership transfer is detected (DecisionsAreTaken, E11)', () => {
  assertCheckFails('DecisionsAreTaken', () => rejectProposalOn({ role: 'follower', transferringTo: null }));
  assertCheckFails('DecisionsAreTaken', () => rejectProposalOn({ role: 'leader', transferringTo: 2 }));
  rejectProposalOn({ role: 'leader', transferringTo: null });
});
