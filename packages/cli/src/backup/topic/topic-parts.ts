/** How a topic restore carries each part of a topic. */
import type { ForEachTopicPart } from '@jackdaw/client';
import { planAccessRules } from './access-rules.ts';
import { planCompanions } from './companions.ts';
import { planGroupConfigs, planGroupOffsets } from './groups.ts';
import { planJobStates } from './jobs.ts';
import { planPendingRecords } from './pending-records.ts';
import type { RestorePlan } from './restore-plan.ts';
import { planSchemas } from './schemas.ts';
import { planConfigs, planInheritedRetention, planProtection } from './topic-configs.ts';

/**
 * The planners run in this order, and so do their steps. The companions and configs come first, because the others need them. The
 * access rules come last, because a DENY rule may apply to the user who restores.
 */
export const partPlanners: ForEachTopicPart<(plan: RestorePlan) => Promise<void> | void> = {
  companions: planCompanions,
  configs: planConfigs,
  inheritedRetention: planInheritedRetention,
  protection: planProtection,
  // A topic gets all of its records, unless one of the next two parts selects some.
  records: () => undefined,
  pendingRecords: planPendingRecords,
  jobStates: planJobStates,
  groupConfigs: planGroupConfigs,
  groupOffsets: planGroupOffsets,
  schemas: planSchemas,
  accessRules: planAccessRules,
};
