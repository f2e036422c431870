/**
 * A report of a corrupt file. The broker logs each report and counts it in a metric. `docs/internals/stored-files.md` lists how
 * each file is protected.
 */

export interface DamagedFile {
  readonly path: string;
  /** What is wrong with the file. */
  readonly problem: string;
  /** What the broker does about it, and what clients may notice. */
  readonly consequence: string;
}

export type DamageListener = (damage: DamagedFile) => void;
