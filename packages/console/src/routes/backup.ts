/** The route that shows the status of the continuous backup. */
import { describeBackup } from '@jackdaw/client';
import type { Backup } from '../contract.ts';
import type { Route } from '../http/call.ts';

export const backupRoutes: readonly Route[] = [
  { method: 'GET', path: '/backup', handle: (call): Promise<Backup> => call.withClient(describeBackup) },
];
