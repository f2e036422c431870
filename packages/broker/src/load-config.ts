/**
 * Loads the configuration at startup. Flags override the environment, which overrides the file, which overrides the defaults.
 * Each key is validated, and then the keys are checked against each other. All errors are returned together for the caller to
 * print.
 */

import { hostname as systemHostname } from 'node:os';
import { resolve } from 'node:path';
import { parseProxySetting, proxyKey, type HttpProxy } from '@jackdaw/client/security';
import { brokerConfigKeys, ConfigView } from '@jackdaw/metadata';
import { backupSettingsOf } from './runtime/config/backup-config.ts';
import { applyBitnamiSettings } from './runtime/config/bitnami-settings.ts';
import { brokerConfigOf, type BrokerConfig } from './runtime/config/broker-config.ts';
import {
  ConfigDiagnostics,
  formatErrors,
  printable,
  shownValue,
  type SettingOrigin,
  type SettingSource,
} from './runtime/config/diagnostics.ts';
import { cordonedKey, validateCordon } from './runtime/config/cordoned-log-dirs.ts';
import { checkValues, warnAboutRiskySettings } from './runtime/config/cross-checks.ts';
import { givenSettings, type GivenOptions } from './runtime/config/given-settings.ts';
import { applyImageSettings } from './runtime/config/image-settings.ts';
import { withStandardNames } from './runtime/config/image-variables.ts';
import { networkConfig } from './runtime/config/network-config.ts';
import { applyStoreAliases, storeSettingsOf } from './runtime/config/store-config.ts';
import { applyZooKeeperSettings } from './runtime/config/zookeeper-settings.ts';
import { withCertifiedHost } from './core/security/certified-host.ts';
import { inheritedTlsOf } from './core/security/http-tls.ts';
import { checkSecurity } from './core/security/security-checks.ts';

export interface LoadOptions extends GivenOptions {
  /** Overrides the machine's host name, for tests. */
  readonly hostname?: string;
  /** Skips the validation of certificates and SASL logins. A broker must never be started with such a config. */
  readonly skipsSecurityChecks?: boolean;
}

export type LoadedConfig =
  | {
      readonly ok: true;
      readonly config: BrokerConfig;
      /** The origin of every key that was set explicitly. */
      readonly sources: ReadonlyMap<string, SettingOrigin>;
      readonly warnings: readonly string[];
    }
  | { readonly ok: false; readonly errors: readonly string[] };

export function loadConfig(options: LoadOptions): LoadedConfig {
  const env = withStandardNames(options.env);
  const hostname = options.hostname ?? systemHostname();
  const { settings, providers, references } = givenSettings({ ...options, env });
  const failed = (errors: readonly string[]): LoadedConfig => {
    return { ok: false, errors: formatErrors(errors.map((error) => providers.hide(error))) };
  };
  settings.unifyIds();
  applyZooKeeperSettings(settings, env, hostname);
  applyImageSettings(settings, env);
  applyBitnamiSettings(settings, env);
  if (settings.errors.length > 0) return failed(settings.errors);
  applyStoreAliases(settings);

  const view = new ConfigView(settings.values, references);
  const diagnostics = new ConfigDiagnostics(view, settings.origins);
  const nodeId = nodeIdOf(view, diagnostics);
  const roleNames = view.list('process.roles');
  const roles = { broker: roleNames.includes('broker'), controller: roleNames.includes('controller') };
  if (roleNames.length === 0) diagnostics.error('process.roles', 'it must contain broker, controller or both');
  checkValues(view, diagnostics);
  const logDirs = logDirsOf(view, diagnostics);
  const cordon = validateCordon(view.list(cordonedKey), logDirs);
  if (cordon !== null) diagnostics.error(cordonedKey, cordon);
  const proxy = proxyOf(view, options.env, diagnostics);
  const store = storeSettingsOf(view, options.env, proxy, diagnostics);
  const backup = roles.broker ? backupSettingsOf(view, store, diagnostics) : null;
  let network = networkConfig({ view, nodeId, roles, hostname, diagnostics });
  if (network !== null && options.skipsSecurityChecks !== true) {
    network = withCertifiedHost(view, nodeId, network);
    checkSecurity(view, nodeId, network, diagnostics);
  }
  if (network === null || diagnostics.errors.length > 0) return failed(diagnostics.errors);
  warnAboutRiskySettings(view, network, diagnostics);
  const metadataLogDir = resolve(view.string('metadata.log.dir') ?? logDirs[0] ?? '.');
  const inheritedTls = inheritedTlsOf(view, network.listeners);
  const config = brokerConfigOf({
    view,
    nodeId,
    roles,
    hostname,
    network,
    inheritedTls,
    logDirs,
    metadataLogDir,
    store,
    backup,
    proxy,
  });
  const warnings = [...settings.warnings, ...diagnostics.warnings].map((warning) => printable(providers.hide(warning)));
  return { ok: true, config, sources: settings.origins, warnings };
}

/** One row of `print-config`: a key with its effective value and the source of that value. */
export interface EffectiveSetting {
  readonly name: string;
  /** The value with secrets hidden, or null if the key has no value. */
  readonly value: string | null;
  readonly source: SettingSource;
  readonly place: string;
}

export function effectiveSettings(view: ConfigView, sources: ReadonlyMap<string, SettingOrigin>): EffectiveSetting[] {
  const others = [...sources.keys()].filter((name) => !brokerConfigKeys.has(name));
  return [...brokerConfigKeys.keys(), ...others].map((name) => {
    const text = view.textByName(name);
    const origin = sources.get(name) ?? { source: 'default', place: '' };
    return { name, value: text === null ? null : shownValue(name, text), ...origin };
  });
}

/** Returns `node.id`, and checks that its older synonym `broker.id` does not contradict it. */
function nodeIdOf(view: ConfigView, diagnostics: ConfigDiagnostics): number {
  const nodeId = view.number('node.id');
  const brokerId = view.number('broker.id');
  if (brokerId >= 0 && nodeId !== brokerId) diagnostics.error('broker.id', `it must equal node.id=${nodeId}; remove it`);
  return nodeId;
}

function proxyOf(view: ConfigView, env: GivenOptions['env'], diagnostics: ConfigDiagnostics): HttpProxy | undefined {
  const parsed = parseProxySetting(view.string('jackdaw.http.proxy'), env);
  if (!parsed.ok) {
    diagnostics.error(proxyKey, parsed.error);
    return undefined;
  }
  for (const warning of parsed.warnings) diagnostics.warn(warning);
  return parsed.proxy;
}

function logDirsOf(view: ConfigView, diagnostics: ConfigDiagnostics): string[] {
  const key = view.isSet('log.dirs') ? 'log.dirs' : 'log.dir';
  const dirs = view.list(key);
  if (dirs.length === 0 || dirs.includes(''))
    diagnostics.error(key, 'it must list at least one directory, with no empty entries');
  const resolved = dirs.map((dir) => resolve(dir));
  if (new Set(resolved).size !== resolved.length) diagnostics.error(key, 'a directory is listed twice; remove the duplicate');
  return resolved;
}
