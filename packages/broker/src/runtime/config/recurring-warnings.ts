/**
 * Warnings about settings that remain dangerous until they are changed. The broker logs them at startup, like those of
 * `cross-checks.ts`, and repeats them daily so that they show up in recent logs.
 */
import { ignoredGuards } from './guards.ts';
import { permissiveSettingWarnings, type PermissiveSettingsInput } from './permissive-settings.ts';

export function recurringWarnings(settings: PermissiveSettingsInput): string[] {
  return [...ignoredGuards(settings.view), ...permissiveSettingWarnings(settings)];
}
