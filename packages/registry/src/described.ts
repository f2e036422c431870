/**
 * Converts schemas to the REST API's format, omitting empty fields.
 */
import type { Registered, SchemaContent, SchemaVersion } from '@jackdaw/schemas';

export function describeVersion(described: Registered | SchemaVersion): object {
  const { subject, version, id, content } = described;
  const isDeleted = 'isDeleted' in described && described.isDeleted;
  return { subject, version, id, ...describeContent(content), ...(isDeleted && { deleted: true }) };
}

export function describeContent({ guid, type, text, references, metadata, ruleSet }: SchemaContent): object {
  return {
    guid,
    schemaType: type,
    ...(references.length > 0 && { references }),
    ...(metadata !== null && { metadata }),
    ...(ruleSet !== null && { ruleSet }),
    schema: text,
  };
}
