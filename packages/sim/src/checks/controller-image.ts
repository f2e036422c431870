/**
 * Compares the active controller's metadata image with the committed one.
 *
 * - DecidedIsCommitted: once all its proposals are committed, the controller's image equals the committed image, with nothing
 *   left from an earlier term (E11).
 */
import { fail } from './check.ts';
import { imageDigest } from './image-digest.ts';
import type { Family, LiveNode } from './watch.ts';

export class ControllerImage implements Family {
  /** Each node's applied index at the time of its last check. */
  readonly #seen = new WeakMap<LiveNode, number>();

  onEvent(live: LiveNode): void {
    const { quorum, image, controllerImage } = live.services;
    if (quorum.softState.role !== 'leader') return;
    const committed = image();
    if (this.#seen.get(live) === committed.appliedIndex) return;
    const decided = controllerImage();
    if (decided === null) return;
    const { role, lastIndex, term } = quorum.status;
    if (role !== 'leader' || lastIndex !== committed.appliedIndex || committed.appliedTerm !== term) return;
    this.#seen.set(live, committed.appliedIndex);
    if (imageDigest(decided) === imageDigest(committed)) return;
    fail('DecidedIsCommitted', `${live.label} decides in term ${term} on another image than the committed one of ${lastIndex}`);
  }
}
