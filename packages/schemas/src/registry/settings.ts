/**
 * Compatibility levels and modes. A subject uses its own setting, or else its context's, or else the global context's. The
 * default context's setting is the one stored without a subject.
 */
import type { Decision } from './decision.ts';
import { clearSubjectRecord, named, schemaKey, settingKey, type RegistryRecord, type Scope } from './records.ts';
import { errorCodes, RegistryError, registryErrors } from './registry-error.ts';
import type { ConfigFields, RegistryState } from './registry-state.ts';
import { contextPrefix, expectScope, globalContext, isInScope, parseSubject } from './subject-name.ts';

export const compatibilityLevels = [
  ...(['NONE', 'BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE'] as const),
];
export type CompatibilityLevel = (typeof compatibilityLevels)[number];

const modes = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT', 'FORWARD'] as const;
export type Mode = (typeof modes)[number];

export interface Config {
  readonly compatibilityLevel: CompatibilityLevel;
  /** Whether schemas are normalized even if the request does not ask for it. */
  readonly normalize?: boolean;
}

/** A config update. An omitted field is unchanged, and null clears the field. */
export interface ConfigChange {
  readonly compatibility?: string | null;
  readonly normalize?: boolean | null;
}

/** The order of properties in a CONFIG record. */
const configOrder = [
  'alias',
  'aliasForDeks',
  'normalize',
  'validateFields',
  'validateNewSchemas',
  'validateRules',
  'compatibilityLevel',
  'compatibilityPolicy',
  'compatibilityGroup',
  'defaultMetadata',
  'overrideMetadata',
  'defaultRuleSet',
  'overrideRuleSet',
];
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
  const config = configIn(own ?? inherited(state.configs, subject) ?? {});
  const general = state.configs.get(null)?.['normalize'];
  return config.normalize === undefined && typeof general === 'boolean' ? { ...config, normalize: general } : config;
}

/** Returns the config set on this scope, or null if the scope inherits it. */
export function ownConfig(state: RegistryState, scope: Scope): Config | null {
  const fields = state.configs.get(scope);
  if (fields !== undefined) return configIn(fields);
  return isTop(scope) ? configIn({}) : null;
}

export function modeFor(state: RegistryState, subject: Scope): Mode {
  return modeIn(state.modes.get(subject) ?? inherited(state.modes, subject)) ?? 'READWRITE';
}

export function ownMode(state: RegistryState, scope: Scope): Mode | null {
  return modeIn(state.modes.get(scope)) ?? (isTop(scope) ? 'READWRITE' : null);
}

export function expectNotReadOnly(state: RegistryState, scope: Scope): void {
  if (!modeFor(state, scope).startsWith('READONLY')) return;
  throw registryErrors.notPermitted(`${inContext(scope)} is in read-only mode`);
}

/** Formats a subject and its context for error messages. */
export function inContext(subject: Scope): string {
  return `Subject ${subject} in context ${contextPrefix(parseSubject(subject ?? '').context)}`;
}

export function setConfig(state: RegistryState, scope: Scope, change: ConfigChange): Decision<Config> {
  const level = change.compatibility === undefined ? undefined : levelNamed(change.compatibility);
  if (scope !== null) expectScope(scope);
  expectNotReadOnly(state, scope);
  const fields: ConfigFields = {
    ...state.configs.get(scope),
    ...(level !== undefined && { compatibilityLevel: level }),
    ...(change.normalize !== undefined && { normalize: change.normalize }),
  };
  const stored = configOrder.flatMap((name) => ((fields[name] ?? null) === null ? [] : [[name, fields[name]] as const]));
  const value = JSON.stringify({ ...named(scope), ...Object.fromEntries(stored) });
  const records = state.withStrayKeys({ key: settingKey('CONFIG', scope), value });
  return { records, result: configIn(fields) };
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
  const isNewImport = mode === 'IMPORT' && modeFor(state, scope) !== 'IMPORT' && !isForced;
  const value = JSON.stringify({ ...named(scope), mode });
  const record = { key: settingKey('MODE', scope), value };
  return { records: [...(isNewImport ? emptied(state, scope) : []), ...state.withStrayKeys(record)], result: mode };
}

export function deleteMode(state: RegistryState, scope: Scope): Decision<Mode> {
  const result = ownMode(state, scope);
  if (result === null) throw registryErrors.subjectNotFound(scope ?? '');
  return { records: tombstoneOf(state, settingKey('MODE', scope)), result };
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
  const context = contextPrefix(parseSubject(subject ?? '').context);
  return settings.get(context === '' ? null : context) ?? settings.get(globalScope);
}

/** Whether this is a top-level scope, which has default settings even without a record. */
function isTop(scope: Scope): boolean {
  return scope === null || scope === globalScope;
}

function configIn({ compatibilityLevel, normalize }: ConfigFields): Config {
  const level = compatibilityLevels.find((one) => one === compatibilityLevel) ?? 'BACKWARD';
  return { ...(typeof normalize === 'boolean' && { normalize }), compatibilityLevel: level };
}

function levelNamed(name: string | null): CompatibilityLevel | null {
  const level = name === null ? null : compatibilityLevels.find((one) => one === name.toUpperCase());
  if (level !== undefined) return level;
  const values = 'none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive';
  throw new RegistryError(errorCodes.invalidCompatibility, `Invalid compatibility level. Valid values are ${values}`);
}

function modeIn(name: string | undefined): Mode | null {
  return modes.find((mode) => mode === name) ?? null;
}

function invalidMode(message: string): RegistryError {
  return new RegistryError(errorCodes.invalidMode, message);
}
