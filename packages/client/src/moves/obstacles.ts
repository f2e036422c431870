/** The reasons for which a restore or a move refuses to go ahead, unless the operator accepts them. */

export interface Obstacle<Code extends string = string> {
  /** The name by which the operator accepts the obstacle, in lower case with hyphens. */
  readonly code: Code;
  /** What would be lost or go wrong. */
  readonly message: string;
  /** How to remove the obstacle instead of accepting it. */
  readonly remedy: string;
}

/** Returns the obstacles whose codes the operator has not accepted. */
export function unacceptedObstacles<Found extends Obstacle>(obstacles: readonly Found[], accepted: ReadonlySet<string>): Found[] {
  return obstacles.filter(({ code }) => !accepted.has(code));
}
