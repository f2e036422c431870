/**
 * The profiles that `--profile` can select.
 */
import { backupProfile } from '../backup/backup-run.ts';
import { drawPlan } from '../cluster/draw-plan.ts';
import type { RunPlan } from '../cluster/plan.ts';
import { mirrorProfile } from '../mirror/mirror-run.ts';
import type { Profile } from '../profile.ts';
import { scenarioOf, scenarios } from '../scenarios/table.ts';
import { sweepProfile } from '../sweep/sweep.ts';
import { tierProfile } from '../tier/tier-run.ts';
import { runInTurn } from './in-turn.ts';
import { describePlan } from './plan-file.ts';
import { sometimesCatalogue } from './sometimes-catalogue.ts';

export const clusterProfile: Profile<RunPlan> = {
  draw: drawPlan,
  run: runInTurn,
  describe: describePlan,
  requiredPoints: sometimesCatalogue,
  rotation: { scenarios, scenarioOf },
};

export type ProfileName = 'cluster' | 'mirror' | 'tier' | 'backup' | 'sweep';

export const profiles: Readonly<Record<ProfileName, Profile>> = {
  cluster: clusterProfile,
  mirror: mirrorProfile,
  tier: tierProfile,
  backup: backupProfile,
  sweep: sweepProfile,
};

export function isProfileName(name: string): name is ProfileName {
  return Object.hasOwn(profiles, name);
}
