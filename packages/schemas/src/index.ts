/**
 * The package's entry point: parsing, canonical text and compatibility checks for Avro, JSON Schema and Protobuf, record
 * codecs, and the schema registry's state machine.
 */
export type { CompatibilityPolicy, Imports, ParsedSchema, SchemaFormat, SchemaType } from './format.ts';
export { dataCodecOf, schemaIdOf, schemaLengthOf, type DataCodec, isSameSchema, type StoredSchema } from './data/data-codec.ts';
export { NotQuickError, type Effort } from './data/data-limits.ts';
export { exactJsonText, limitedJsonText, parseExactJson } from './data/exact-json.ts';
export { InvalidDataError } from './data/invalid-data-error.ts';
export { checkNoSchemaHeader, checkNoWriteRules, checkReadersFind, withLatestWriteRules } from './data/write-check.ts';
export { writeRulesField } from './registry/data-contract.ts';
export { avroFormat, storedAvroFormat } from './avro/avro-format.ts';
export { InvalidSchemaError } from './invalid-schema-error.ts';
export type { SchemaReference } from './registry/content-fields.ts';
export type { SchemaContent } from './registry/contents.ts';
export type { Config, ConfigChange } from './registry/config.ts';
export { parseMetadata, parseRuleSet } from './registry/contract-validation.ts';
export { hasRuleOfType, isEmpty } from './registry/data-contract.ts';
export type { Decision, Steps } from './registry/decision.ts';
export { deleteSubject, deleteVersion } from './registry/delete.ts';
export type { Md5 } from './registry/guid.ts';
export { objectOrNull, parseRecord } from './registry/parsed-record.ts';
export {
  idsOfContent,
  idsOfGuid,
  expectSameSchema,
  inAnyContext,
  onlyInContexts,
  latestWith,
  prefixMatcher,
  subjectsWith,
  usesOf,
  versionOf,
  versionsOf,
  versionWithId,
  type Deleted,
} from './registry/queries.ts';
export { schemaRecord, type RegistryRecord, type Scope } from './registry/records.ts';
export { lookUp, registeredAs } from './registry/identity.ts';
export { problemsOf, register } from './registry/register.ts';
export type { SchemaRequest } from './registry/schema-request.ts';
export { errorCodes, RegistryError, registryErrors } from './registry/registry-error.ts';
export { RegistryState } from './registry/registry-state.ts';
export { latestVersion, type Formats } from './registry/schema-parser.ts';
export type { SchemaVersion } from './registry/schema-version.ts';
export {
  aliasedSubject,
  aliasTarget,
  configFor,
  deleteConfig,
  deleteMode,
  modeFor,
  ownConfig,
  ownMode,
  scopeOf,
  setConfig,
  setMode,
  type Mode,
} from './registry/settings.ts';
export {
  anyContext,
  contextPrefix,
  defaultContext,
  normalSubject,
  parseSubject,
  referredSubject,
  subjectIn,
  topicOfSubject,
} from './registry/subject-name.ts';
export { jsonSchemaFormat, storedJsonSchemaFormat } from './json-schema/json-schema-format.ts';
export { protobufFormat, storedProtobufFormat, type ProtobufSchema } from './protobuf/protobuf-format.ts';
export { shortened } from './shortened.ts';
export { flattenReferences } from './registry/flatten-references.ts';
