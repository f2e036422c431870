/** Reads the settings of continuous backup that cannot change while the broker runs. */
import type { ConfigView } from '@jackdaw/metadata';
import type { StoreSettings } from '@jackdaw/store';
import type { ConfigDiagnostics } from './diagnostics.ts';

export interface BackupSettings {
  readonly store: StoreSettings;
  readonly encryptionKey: string;
}

const enableKey = 'jackdaw.backup.enable';
const encryptionKeyKey = 'jackdaw.backup.encryption.key';
const minKeyLength = 32;

/** Returns null if backup is disabled, or after recording an error. */
export function backupSettingsOf(
  view: ConfigView,
  store: StoreSettings | null,
  diagnostics: ConfigDiagnostics,
): BackupSettings | null {
  const encryptionKey = view.string(encryptionKeyKey)?.trim() ?? '';
  if (!view.boolean(enableKey)) {
    if (encryptionKey !== '') diagnostics.warn(`${encryptionKeyKey} is set, but there is no backup without ${enableKey}=true`);
    return null;
  }
  if (!view.string('jackdaw.store.url')) diagnostics.error(enableKey, 'it needs jackdaw.store.url');
  const remedy = 'generate one with `openssl rand -base64 32`, and keep a copy outside the cluster';
  if (encryptionKey === '') diagnostics.error(enableKey, `it needs ${encryptionKeyKey}; ${remedy}`);
  else if (encryptionKey.length < minKeyLength) {
    diagnostics.error(encryptionKeyKey, `it has ${encryptionKey.length} characters, but needs ${minKeyLength}; ${remedy}`);
  }
  return store && { store, encryptionKey };
}
