/**
 * Warnings about settings that remain dangerous until they are changed. The broker logs them at startup, like those of
 * `cross-checks.ts`, and repeats them daily so that they show up in recent logs.
 */
import { ignoredGuards } from './guards.ts';
import { openDoors, type DoorSettings } from './open-doors.ts';

export function lastingWarnings(settings: DoorSettings): string[] {
  return [...ignoredGuards(settings.view), ...openDoors(settings)];
}
