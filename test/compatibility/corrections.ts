/** The results of the last release that were wrong, and are meant to differ. Each one also belongs in CHANGELOG.md. */

export interface Correction {
  readonly step: RegExp;
  /** Matches the old values that are gone, as the report prints them. */
  readonly value: RegExp;
  readonly reason: string;
}

export const corrections: readonly Correction[] = [];
