/**
 * The result type of functions that validate a config, a name or a request field.
 */

/** A message for the user that explains why a value is invalid. A validator returns null instead if the value is valid. */
export type ValidationError = string;
