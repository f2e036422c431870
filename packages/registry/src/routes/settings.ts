/**
 * The `/config` and `/mode` routes, at global, subject and context scope.
 */
import { expectNoMisuse, fieldsOf } from '@jackdaw/http';
import {
  aliasedSubject,
  configFor,
  deleteConfig,
  deleteMode,
  errorCodes,
  modeFor,
  ownConfig,
  ownMode,
  RegistryError,
  scopeOf,
  setConfig,
  setMode,
  type Config,
  type Decision,
  type RegistryState,
  type Scope,
} from '@jackdaw/schemas';
import { expectAuthorized, expectImportAuthorized } from '../authorization.ts';
import { isTrue, subjectOf, type Call, type Route } from '../call.ts';
import type { RegistryPermission } from '../host.ts';

export const settingRoutes: readonly Route[] = ['', '/:subject'].flatMap((scope): readonly Route[] => [
  { method: 'GET', path: `/config${scope}`, read: readConfig },
  { method: 'PUT', path: `/config${scope}`, needs: 'configure', write: changeConfig, addsData: true },
  {
    method: 'DELETE',
    path: `/config${scope}`,
    needs: 'configure',
    write: (state, call) => deleteConfig(state, scopeIn(call, 'configure')),
  },
  { method: 'GET', path: `/mode${scope}`, read: readMode },
  { method: 'PUT', path: `/mode${scope}`, needs: 'configure', write: changeMode, addsData: true },
  { method: 'DELETE', path: `/mode${scope}`, needs: 'configure', write: removeMode },
]);

/** Returns the request's scope after authorizing it. Null is the default context's global scope. */
function scopeIn(call: Call, right: RegistryPermission): Scope {
  const scope = scopeOf(subjectOf(call));
  expectAuthorized(call, right, scope);
  return scope;
}

function readConfig(state: RegistryState, call: Call): Config {
  const scope = scopeIn(call, 'read');
  const config = isTrue(call, 'defaultToGlobal') ? configFor(state, scope) : ownConfig(state, scope);
  if (config !== null) return config;
  const message = `Subject '${scope}' does not have subject-level compatibility configured`;
  throw new RegistryError(errorCodes.noCompatibility, message);
}

function changeConfig(state: RegistryState, call: Call): Decision<object> {
  const scope = scopeIn(call, 'configure');
  const change = fieldsOf(call.body);
  // The caller must be allowed to read the alias's target. An alias reveals the target's config, and broker-side validation
  // reveals the target's schema ids.
  const alias = 'alias' in change ? change['alias'] : ownConfig(state, scope)?.alias;
  if (typeof alias === 'string' && alias !== '') expectAuthorized(call, 'read', aliasedSubject(scope ?? '', alias));
  const { records, result } = setConfig(state, scope, change);
  const { compatibilityLevel, ...others } = result;
  return { records, result: { ...others, compatibility: compatibilityLevel } };
}

function readMode(state: RegistryState, call: Call): object {
  const scope = scopeIn(call, 'read');
  const mode = isTrue(call, 'defaultToGlobal') ? modeFor(state, scope) : ownMode(state, scope);
  if (mode !== null) return { mode };
  throw new RegistryError(errorCodes.noMode, `Subject '${scope}' does not have subject-level mode configured`);
}

function changeMode(state: RegistryState, call: Call): Decision<object> {
  const fields = fieldsOf(call.body);
  expectNoMisuse(fields, ['mode'], { unsupported: ['recursive'] });
  const { mode } = fields;
  if (mode === null) {
    const scope = scopeIn(call, 'configure');
    return { records: state.modes.has(scope) ? deleteMode(state, scope).records : [], result: { mode } };
  }
  const change = { mode: typeof mode === 'string' ? mode : '', isForced: isTrue(call, 'force') };
  const scope = scopeIn(call, 'configure');
  if (change.mode.toUpperCase() === 'IMPORT') expectImportAuthorized(call);
  const { records, result } = setMode(state, scope, change);
  return { records, result: { mode: result } };
}

function removeMode(state: RegistryState, call: Call): Decision<object> {
  const { records, result } = deleteMode(state, scopeIn(call, 'configure'), { isRecursive: isTrue(call, 'recursive') });
  return { records, result: { mode: result } };
}
