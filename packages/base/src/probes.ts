/**
 * Simulator hooks: coverage probes (`sometimes`) and fault injection points (`buggify`). In production each costs one null
 * check.
 *
 * The simulator counts `sometimes` calls across its seeds, and fails a batch of runs that never reaches one of them. It makes
 * `buggify` return true occasionally, as determined by the seed.
 */

export interface Probes {
  sometimes(name: string): void;
  buggify(name: string): boolean;
}

let probes: Probes | null = null;

/** Installs the simulator's hooks. Pass null to remove them. */
export function setProbes(next: Probes | null): void {
  probes = next;
}

/** Records that a rare code path was reached. `name` is a unique constant of the form `component: event`. */
export function sometimes(name: string): void {
  if (probes !== null) probes.sometimes(name);
}

/** Returns true when the simulator wants the caller to take its rare but still correct branch. Always false in production. */
export function buggify(name: string): boolean {
  return probes !== null && probes.buggify(name);
}
