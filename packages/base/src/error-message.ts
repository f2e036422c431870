/** Turns a caught value into text for a message or a log line. */

/** JavaScript can throw any value, so a value that is not an Error is converted to a string. */
export function errorMessageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
