/** Limits text that quotes a schema, whose names can be as long as the schema itself. */

/** The maximum length of a path or an error in a message to the schema's author. */
export const maxQuotedLength = 1_000;

/** Removes the middle of a long text. Its start usually says where a problem is, and its end what it is. */
export function shortened(text: string, maxLength = maxQuotedLength): string {
  const half = Math.floor(maxLength / 2);
  return text.length <= maxLength ? text : `${text.slice(0, half)}…${text.slice(-half)}`;
}
