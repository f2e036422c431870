/**
 * Configs and modes. A subject uses its own setting, or else its context's, or else the global context's. The
 * default context's setting is the one stored without a subject.
 */
import { changedConfig, configIn, type Config, type ConfigChange } from './config.ts';
import type { Decision } from './decision.ts';
import { clearSubjectRecord, named, schemaKey, settingKey, type RegistryRecord, type Scope } from './records.ts';
import { errorCodes, RegistryError, registryErrors } from './registry-error.ts';
import type { ConfigFields, RegistryState } from './registry-state.ts';
import {
  contextPrefix,
  expectScope,
  expectSubject,
  globalContext,
  isInScope,
  normalSubject,
  parseSubject,
  referredSubject,
} from './subject-name.ts';

const modes = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT', 'FORWARD'] as const;
export type Mode = (typeof modes)[number];

/** The fields that a subject with its own config still inherits from the top-level config. */
const inheritedFields = ['normalize', 'validateNewSchemas', 'compatibilityPolicy', 'compatibilityGroup'];
const globalScope = contextPrefix(globalContext);

/** Returns the canonical scope for a subject or context name. The default context maps to null. */
export function scopeOf(subject: string | null): Scope {
  if (subject === null) return null;
  const { context, name } = parseSubject(subject);
  return `${contextPrefix(context)}${name}` || null;
}

/** Returns a subject's effective config, including inherited settings. */
export function configFor(state: RegistryState, subject: Scope): Config {
  const own = state.configs.get(subject);
  const fields = { ...(own ?? { ...inherited(state.configs, subject), alias: null }) } as Record<string, unknown>;
  const general = state.configs.get(null);
  for (const name of inheritedFields) fields[name] ??= general?.[name];
  return configIn({ ...fields, compatibilityLevel: levelFor(state, subject) });
}

/**
 * A config that sets no compatibility level does not hide the level of its context, or the global one. In Confluent's registry it
 * does, so that an unrelated setting such as `normalize` resets the level to BACKWARD.
 */
function levelFor(state: RegistryState, scope: Scope): unknown {
  return state.configs.get(scope)?.['compatibilityLevel'] ?? inheritedLevel(state, scope);
}

function inheritedLevel({ configs }: RegistryState, scope: Scope): unknown {
  const outerScopes = [contextScopeOf(scope), globalScope].filter((outer) => outer !== scope);
  return outerScopes.map((outer) => configs.get(outer)?.['compatibilityLevel'] ?? null).find((level) => level !== null);
}

/** Returns the subject that this one is an alias for, or null. An alias of an alias is not followed. */
export function aliasTarget(state: RegistryState, subject: string): string | null {
  const alias = state.configs.get(subject)?.['alias'];
  return typeof alias === 'string' && alias !== '' && parseSubject(subject).name !== '' ? aliasedSubject(subject, alias) : null;
}

/** Resolves a subject's `alias`. An unqualified name is in the subject's context, and `:.:` names the default one. */
export function aliasedSubject(subject: string, alias: string): string {
  return alias.startsWith(':.') ? normalSubject(alias) : referredSubject(subject, alias);
}

/** Returns the config set on this scope, with the compatibility level that applies. Null if the scope inherits all of it. */
export function ownConfig(state: RegistryState, scope: Scope): Config | null {
  const fields = state.configs.get(scope);
  if (fields !== undefined) return configIn({ ...fields, compatibilityLevel: levelFor(state, scope) });
  return isTop(scope) ? configIn({}) : null;
}

export function modeFor(state: RegistryState, subject: Scope): Mode {
  return modeIn(state.modes.get(subject) ?? inherited(state.modes, subject)) ?? 'READWRITE';
}

export function ownMode(state: RegistryState, scope: Scope): Mode | null {
  return modeIn(state.modes.get(scope)) ?? (isTop(scope) ? 'READWRITE' : null);
}

export function isImporting(state: RegistryState, subject: string): boolean {
  const mode = modeFor(state, subject);
  return mode === 'IMPORT' || mode === 'FORWARD';
}

export function expectNotReadOnly(state: RegistryState, scope: Scope): void {
  if (!modeFor(state, scope).startsWith('READONLY')) return;
  throw registryErrors.notPermitted(`${inContext(scope)} is in read-only mode`);
}

/** Formats a subject and its context for error messages. */
export function inContext(subject: Scope): string {
  return `Subject ${subject} in context ${parseSubject(subject ?? '').context}`;
}

export function setConfig(state: RegistryState, scope: Scope, change: ConfigChange): Decision<Config> {
  const fields = changedConfig(state.configs.get(scope) ?? {}, change);
  if (scope !== null) expectScope(scope);
  expectNotReadOnly(state, scope);
  const { alias } = change;
  if (typeof alias === 'string' && alias !== '') {
    if (scope === null || parseSubject(scope).name === '') throw registryErrors.notPermitted('Only a subject can have an alias');
    expectSubject(alias);
    if (alias !== state.configs.get(scope)?.['alias']) expectOwnIdsKept(state, scope, aliasedSubject(scope, alias));
  }
  if (scope !== null) expectNoSettingOnAlias(state, scope, { fields, change });
  const value = JSON.stringify({ ...named(scope), ...fields });
  const records = state.withStrayKeys({ key: settingKey('CONFIG', scope), value });
  const compatibilityLevel = fields['compatibilityLevel'] ?? inheritedLevel(state, scope);
  return { records, result: configIn({ ...fields, compatibilityLevel }) };
}

/**
 * Rejects an alias to a subject in another context, unless that context has all of this subject's schemas under the same ids. Ids
 * are per context, so existing records would otherwise be decoded with the wrong schemas.
 */
function expectOwnIdsKept(state: RegistryState, subject: string, target: string): void {
  const { context } = parseSubject(target);
  if (context === parseSubject(subject).context) return;
  const lost = state.versions(subject).find(({ id, content }) => state.idOf(context, content) !== id);
  if (lost === undefined) return;
  throw registryErrors.notPermitted(
    `Subject ${subject} has schema ${lost.id}, which would no longer be found in the context of ${target}. Import its versions ` +
      'there with the same ids, or delete the subject permanently if no record uses them',
  );
}

/**
 * Rejects config settings on a subject that is an alias. Requests for an alias use its target's config, so the settings would
 * have no effect. Values that equal the target's are accepted.
 */
function expectNoSettingOnAlias(
  state: RegistryState,
  subject: string,
  { fields, change }: { readonly fields: ConfigFields; readonly change: ConfigChange },
): void {
  const { alias } = fields;
  const target = typeof alias === 'string' && alias !== '' ? aliasedSubject(subject, alias) : subject;
  if (target === subject) return;
  const effective: ConfigFields = { normalize: false, validateFields: false, validateRules: false, ...configFor(state, target) };
  const ignored = Object.keys(changedConfig({}, change)).find(
    (name) => name !== 'alias' && JSON.stringify(fields[name]) !== JSON.stringify(effective[name]),
  );
  if (ignored !== undefined) throw settingOnAlias(subject, ignored.replace('compatibilityLevel', 'compatibility'), target);
}

function settingOnAlias(subject: string, setting: string, target: string): RegistryError {
  return registryErrors.notPermitted(
    `Subject ${subject} is an alias, so its ${setting} would have no effect; set it on ${target}`,
  );
}

/** Deletes a scope's config. The result is the deleted config. */
export function deleteConfig(state: RegistryState, scope: Scope): Decision<Config> {
  const result = ownConfig(state, scope);
  if (result === null) throw registryErrors.subjectNotFound(scope ?? '');
  expectNotReadOnly(state, scope);
  return { records: tombstoneOf(state, settingKey('CONFIG', scope)), result };
}

export function setMode(
  state: RegistryState,
  scope: Scope,
  { mode: name, isForced }: { readonly mode: string; readonly isForced: boolean },
): Decision<Mode> {
  if (scope !== null) expectScope(scope);
  const mode = modeIn(name.toUpperCase());
  if (mode === null) throw invalidMode('Invalid mode. Valid values are READWRITE, READONLY, IMPORT and FORWARD.');
  if (mode === 'FORWARD' && scope !== globalScope) throw invalidMode('Forward mode only supported on global level');
  const target = scope === null ? null : aliasTarget(state, scope);
  if (scope !== null && target !== null && target !== scope) throw settingOnAlias(scope, 'mode', target);
  const isNewImport = mode === 'IMPORT' && modeFor(state, scope) !== 'IMPORT' && !isForced;
  const value = JSON.stringify({ ...named(scope), mode });
  const record = { key: settingKey('MODE', scope), value };
  return { records: [...(isNewImport ? emptied(state, scope) : []), ...state.withStrayKeys(record)], result: mode };
}

/** Deletes a scope's mode. If `isRecursive` is set and the scope is a context, also deletes the modes of its subjects. */
export function deleteMode(state: RegistryState, scope: Scope, { isRecursive = false } = {}): Decision<Mode | null> {
  const result = ownMode(state, scope);
  if (result === null && !isRecursive) throw registryErrors.subjectNotFound(scope ?? '');
  const { context, name } = parseSubject(scope ?? '');
  const isInside = (other: Scope): boolean => other !== scope && parseSubject(other ?? '').context === context;
  const scopes = [
    ...(result === null ? [] : [scope]),
    ...(isRecursive && name === '' ? [...state.modes.keys()].filter(isInside) : []),
  ];
  return { records: scopes.flatMap((one) => tombstoneOf(state, settingKey('MODE', one))), result };
}

/** Returns tombstones for a key and all of its alternative spellings. */
export function tombstoneOf(state: RegistryState, key: string): RegistryRecord[] {
  return state.withStrayKeys({ key, value: null });
}

/**
 * Returns the records that purge a scope's soft-deleted versions before an import, which supplies its own ids and versions.
 * Throws if live versions remain.
 */
function emptied(state: RegistryState, scope: Scope): RegistryRecord[] {
  if (state.hasSubjects(scope, { withDeleted: false })) {
    throw registryErrors.notPermitted('Cannot import since found existing subjects');
  }
  const deleted = state.subjects.filter((subject) => isInScope(subject, scope)).flatMap((subject) => state.versions(subject));
  const referred = deleted.find(({ subject, version }) => state.referrersOf(subject, version).length > 0);
  if (referred !== undefined) throw registryErrors.referenceExists(referred.subject, referred.version);
  const tombstones = deleted.flatMap(({ subject, version }) => tombstoneOf(state, schemaKey(subject, version)));
  return [...tombstones, clearSubjectRecord(scope)];
}

function inherited<Value>(settings: ReadonlyMap<Scope, Value>, subject: Scope): Value | undefined {
  return settings.get(contextScopeOf(subject)) ?? settings.get(globalScope);
}

function contextScopeOf(subject: Scope): Scope {
  return contextPrefix(parseSubject(subject ?? '').context) || null;
}

/** Whether this is a top-level scope, which has default settings even without a record. */
function isTop(scope: Scope): boolean {
  return scope === null || scope === globalScope;
}

function modeIn(name: string | undefined): Mode | null {
  return modes.find((mode) => mode === name) ?? null;
}

function invalidMode(message: string): RegistryError {
  return new RegistryError(errorCodes.invalidMode, message);
}
