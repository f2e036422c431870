/**
 * Runs simulated clusters with tiered storage (`tier-run.ts`), and exits with 1 if one fails.
 *
 *   node packages/sim/dist/src/tier/main.js [--seed 1] [--seeds 50] [--trace]
 */
import { runSeeds } from './run-seeds.ts';
import { drawTierPlan, runTier } from './tier-run.ts';

await runSeeds(drawTierPlan, runTier);
