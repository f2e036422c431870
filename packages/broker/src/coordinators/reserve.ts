/**
 * The fair share of a resource that cannot be taken back from a user, such as committed offsets or open transactions.
 *
 * One user may fill the whole limit. After that, a user may still grow while holding less than what remains of a reserve, so each
 * user can take at most half of what the others have left.
 */

export interface Usage {
  readonly limit: number;
  readonly used: number;
  /** The part of `used` whose user is unknown, because it was loaded from a log or accepted by another broker. */
  readonly inherited: number;
}

/** The size of the reserve, as a fraction of the limit. */
const reserveShare = 0.5;
/** Inherited state does not use up the reserve until the total approaches this multiple of the limit. */
const ceilingMultiple = 3;
/** The fraction of the room below the ceiling that one user may hold. It is small, because a restart inherits all state. */
const ceilingShare = 1 / 8;
/** The fraction of the limit that a user may hold however much state is inherited. */
const guaranteedShare = 1 / 64;

/** Returns how much a user may hold once the limit is reached. */
export function allowanceOf({ limit, used, inherited }: Usage): number {
  const remaining = limit * (1 + reserveShare) - used;
  // Otherwise, inheriting a large user's state in a failover would lock out all other users.
  const afterFailover = Math.min(
    remaining + inherited,
    Math.max(limit * guaranteedShare, (limit * ceilingMultiple - used) * ceilingShare),
  );
  return Math.max(remaining, afterFailover);
}
