/**
 * The report of a file whose content is not what the broker wrote. The broker logs each report and counts it in a metric.
 * `docs/internals/stored-files.md` lists what protects each file.
 */

export interface DamagedFile {
  readonly path: string;
  /** What is wrong with the file. */
  readonly problem: string;
  /** What the broker does about it, and what clients may notice. */
  readonly consequence: string;
}

export type DamageListener = (damage: DamagedFile) => void;
