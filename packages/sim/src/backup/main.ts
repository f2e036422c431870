/**
 * Runs simulated clusters with continuous backup (`backup-run.ts`), and exits with 1 if one fails.
 *
 *   node packages/sim/dist/src/backup/main.js [--seed 1] [--seeds 50] [--trace]
 */
import { runSeeds } from '../tier/run-seeds.ts';
import { drawBackupPlan, runBackup } from './backup-run.ts';

await runSeeds(drawBackupPlan, runBackup);
