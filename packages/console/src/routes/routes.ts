/**
 * All API routes, in the same order as in contract.ts.
 */
import type { Route } from '../http/call.ts';
import { accessRoutes } from './access.ts';
import { attentionRoutes } from './attention.ts';
import { backupRoutes } from './backup.ts';
import { chartRoutes } from './charts.ts';
import { clientRoutes } from './clients.ts';
import { configRoutes } from './configs.ts';
import { deadLetterRoutes } from './dead-letters.ts';
import { electionRoutes } from './elections.ts';
import { eventRoutes } from './events.ts';
import { groupRoutes } from './groups.ts';
import { messageRoutes } from './messages.ts';
import { mirrorRoutes } from './mirrors.ts';
import { reassignmentRoutes } from './reassignments.ts';
import { recordRoutes } from './record.ts';
import { resendRoutes } from './resend.ts';
import { overviewRoutes } from './overview.ts';
import { partitionRoutes } from './partitions.ts';
import { queueRoutes } from './queues.ts';
import { schemaRoutes } from './schemas.ts';
import { sessionRoutes } from './session.ts';
import { singleSignOnRoutes } from './single-sign-on.ts';
import { topicRoutes } from './topics.ts';
import { transactionRoutes } from './transactions.ts';
import { trimRoutes } from './trim.ts';
import { unreadRecordRoutes } from './unread-records.ts';
import { audited } from '../audit.ts';
import { auditRoutes } from './audit.ts';

export const routes: readonly Route[] = [
  ...sessionRoutes,
  ...singleSignOnRoutes,
  ...overviewRoutes,
  ...attentionRoutes,
  ...eventRoutes,
  ...partitionRoutes,
  ...topicRoutes,
  ...trimRoutes,
  ...configRoutes,
  ...messageRoutes,
  ...recordRoutes,
  ...resendRoutes,
  ...deadLetterRoutes,
  ...groupRoutes,
  ...unreadRecordRoutes,
  ...queueRoutes,
  ...chartRoutes,
  ...clientRoutes,
  ...schemaRoutes,
  ...transactionRoutes,
  ...reassignmentRoutes,
  ...electionRoutes,
  ...mirrorRoutes,
  ...backupRoutes,
  ...accessRoutes,
  ...auditRoutes,
].map(audited);
