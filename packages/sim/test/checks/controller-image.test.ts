/**
 * Tests the check that the controller's image equals the committed image whenever no proposal is pending.
 */
import { test } from 'node:test';
import { MetadataImage } from '@jackdaw/metadata';
import { ControllerImage } from '../../src/checks/controller-image.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import { assertCheckFails } from './fakes.ts';
import { stubProperty } from './small-cluster.ts';

function controller(lastIndex: number): { readonly live: LiveNode; readonly decided: MetadataImage } {
  const decided = new MetadataImage();
  const committed = new MetadataImage();
  stubProperty(committed, 'appliedIndex', 4);
  stubProperty(committed, 'appliedTerm', 2);
  const quorum = { softState: { role: 'leader' }, status: { role: 'leader', lastIndex, term: 2 } };
  const services = { quorum, image: () => committed, controllerImage: () => decided };
  return { live: { services, label: 'node 1' } as unknown as LiveNode, decided };
}

test("E11: uncommitted state in the controller's image is detected (DecidedIsCommitted)", () => {
  const { live, decided } = controller(4);
  new ControllerImage().onEvent(live);
  decided.nextProducerId = 7;
  assertCheckFails('DecidedIsCommitted', () => new ControllerImage().onEvent(live));
});

test("E11: the controller's image may be ahead of the committed image while proposals are pending", () => {
  const { live, decided } = controller(5);
  decided.nextProducerId = 7;
  new ControllerImage().onEvent(live);
});
