/**
 * The result of expanding the `${…}` references in a config value or a JAAS file.
 */

export type Resolved =
  /** `isSame` is true if the text contained no references. */
  { readonly ok: true; readonly value: string; readonly isSame: boolean } | { readonly ok: false; readonly error: string };
