/**
 * A report of a corrupt file. The broker logs each report, counts it in a metric, and shows it as a health warning for an hour.
 * `docs/internals/stored-files.md` lists how each file is protected.
 */

/** What the damage means for the records. */
export type DamageOutcome =
  /** The file was corrected or rebuilt, and no record is lost. */
  | 'repaired'
  /** This replica has lost records. Another replica may still have them. */
  | 'lost'
  /** The broker cannot tell whether records are lost. */
  | 'unknown';

export interface DamagedFile {
  readonly path: string;
  /** What is wrong with the file. */
  readonly problem: string;
  /** What the broker does about it, and what clients may notice. */
  readonly consequence: string;
  /** Default: `unknown`. */
  readonly outcome?: DamageOutcome;
}

export type DamageListener = (damage: DamagedFile) => void;
