/**
 * Thrown for text that is not a valid schema. The registry passes the message on to the schema's author.
 */
export class InvalidSchemaError extends Error {
  override readonly name = 'InvalidSchemaError';
}
