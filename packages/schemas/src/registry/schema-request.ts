/**
 * A schema that a client submits, and how the registry parses and completes it.
 */
import type { ParsedSchema } from '../format.ts';
import type { Config } from './config.ts';
import type { ContentFields } from './content-fields.ts';
import { mergeMetadata, mergeRuleSets, type DataContract } from './data-contract.ts';
import { registryErrors } from './registry-error.ts';
import type { RegistryState } from './registry-state.ts';
import { configFor, isImporting } from './settings.ts';

export interface SchemaRequest extends ContentFields {
  readonly subject: string;
  readonly isNormalized: boolean;
  /**
   * An explicit version, for imports or to assert the next version number. `latestVersion` asks for the schema to become the
   * latest version, even if an earlier one has it. Null assigns the next one.
   */
  readonly version: number | null;
  /** An explicit schema id, allowed only in import mode. */
  readonly id: number | null;
  /** For imports: true imports the version as soft-deleted, and false restores a soft-deleted one. */
  readonly isDeleted?: boolean | undefined;
  /** Skips the compatibility check. */
  readonly isForced: boolean;
  readonly mayRead: (subject: string) => boolean;
}

/** A parsed request, with the text that would be stored. */
export interface Prepared extends ContentFields {
  readonly subject: string;
  readonly schema: ParsedSchema;
  readonly isNormalized: boolean;
}

export function prepare(state: RegistryState, request: SchemaRequest, { isNew }: { readonly isNew: boolean }): Prepared {
  const { subject, type, metadata, ruleSet } = request;
  if (!hasText(request)) throw registryErrors.invalidSchema('Empty schema');
  const config = configFor(state, subject);
  const references = state.schemas.resolve(subject, request.references);
  const isStrict = isNew && (type !== 'AVRO' || config.validateNewSchemas !== false);
  const schema = state.schemas.parse({ subject, type, text: request.text, references }, { isNew, isStrict });
  const isNormalized = !isImporting(state, subject) && (request.isNormalized || config.normalize === true);
  const text = isNormalized ? schema.normalized() : schema.text;
  return { subject, type, text, references, metadata, ruleSet, schema, isNormalized };
}

export function hasText({ text }: SchemaRequest): boolean {
  return text.trim() !== '';
}

/** Completes a request that only changes the metadata or the rules, with the schema of the subject's latest version. */
export function withLatestSchema(state: RegistryState, request: SchemaRequest): SchemaRequest {
  const { subject, metadata, ruleSet } = request;
  if (hasText(request) || isImporting(state, subject)) return request;
  const latest = state.latest(subject);
  if (latest === null || (metadata === null && ruleSet === null && !addsToContracts(configFor(state, subject)))) return request;
  const { type, text, references } = latest.content;
  return { ...request, type, text, references };
}

export function addsToContracts({ defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet }: Config): boolean {
  return (defaultMetadata ?? overrideMetadata ?? defaultRuleSet ?? overrideRuleSet) !== undefined;
}

/**
 * Returns the metadata and rules of a new version: the config's defaults, then the request's, then the config's overrides. What
 * the request omits is inherited from the latest version, because clients use the rules to encrypt fields.
 */
export function mergedContract(state: RegistryState, { subject, metadata, ruleSet }: SchemaRequest): DataContract {
  const config = configFor(state, subject);
  const previous = state.latest(subject)?.content;
  return {
    metadata: mergeMetadata(config.defaultMetadata, metadata ?? previous?.metadata, config.overrideMetadata),
    ruleSet: mergeRuleSets(config.defaultRuleSet, ruleSet ?? previous?.ruleSet, config.overrideRuleSet),
  };
}
