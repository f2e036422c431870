/**
 * Lists every page of the console, for the tests that visit them all. A new page must be added here: page-list.test.ts fails for
 * a view that no entry names, and every-page.slow.test.ts for a link or tab that leads to an unlisted page.
 */
import type { SubjectName } from './page-subjects.ts';

export interface ConsolePage {
  readonly route: string;
  /** The files in `pages/views` that render the page. */
  readonly views: readonly string[];
  /** Text that the page has only while it shows its data. */
  readonly shows: RegExp;
  /** What the page is about. Without it, the page has nothing that can be deleted on a single broker. */
  readonly subject?: SubjectName;
  /** What replaces the data when the subject is deleted. The default is the "Not found" message. */
  readonly whenDeleted?: RegExp;
  /** What replaces the data for a user without ACLs. The default is the "Access denied" or "Not found" message. */
  readonly whenDenied?: RegExp;
  /** Set if the page's data is not polled: it is either loaded once, or delivered by the event stream. */
  readonly source?: 'once' | 'stream';
}

/** The login form replaces every page, and has no data. test/sso/browser.slow.test.ts covers it. */
export const viewsWithoutData = ['login'];

const topicTabs = [
  { tab: 'messages', view: 'messages', shows: /first order/ },
  { tab: 'messages?live=1', view: 'messages', shows: /0 received/ },
  { tab: 'produce', view: 'produce', shows: /Value encoding/ },
  { tab: 'partitions', view: 'topic', shows: /Start offset/ },
  { tab: 'groups', view: 'topic', shows: /billing/ },
  { tab: 'usage', view: 'topic-usage', shows: /billing/ },
  { tab: 'history', view: 'topic', shows: /Period/ },
  { tab: 'configuration', view: 'topic', shows: /cleanup\.policy/ },
  { tab: 'audit', view: 'audit', shows: /CreateTopics/ },
];

/** A list loses the row of a deleted subject, and shows a user only the rows that the user may describe. */
function listOf(subject: SubjectName): Pick<ConsolePage, 'subject' | 'whenDeleted' | 'whenDenied'> {
  return { subject, whenDeleted: /./, whenDenied: /only what you may describe/ };
}

export const consolePages: readonly ConsolePage[] = [
  { route: '', views: ['overview'], shows: /Bytes in/, whenDenied: /requires DESCRIBE on the cluster/ },
  { route: 'topics', views: ['topics'], shows: /orders/, ...listOf('topic') },
  ...topicTabs.map(({ tab, view, shows }) => ({
    route: `topics/orders/${tab}`,
    views: [view],
    shows,
    subject: 'topic' as const,
  })),
  { route: 'topics/later/waiting', views: ['pending-records'], shows: /reminder/, subject: 'schedule' },
  { route: 'topics/dlq.mails/dead-letters', views: ['dead-letters'], shows: /1 dead letter/, subject: 'queue' },
  { route: 'groups', views: ['groups'], shows: /billing\s+Empty/, ...listOf('group') },
  { route: 'groups/billing', views: ['group'], shows: /coordinator: broker 1/, subject: 'group' },
  { route: 'groups/billing/unread?topic=orders&partition=0', views: ['unread-records'], shows: /first order/, subject: 'group' },
  { route: 'groups/mails', views: ['share-group'], shows: /share group/, subject: 'queue' },
  { route: 'groups/totals', views: ['streams-group'], shows: /Subtopology 0/, subject: 'streams' },
  { route: 'queues', views: ['queues'], shows: /mails/, ...listOf('queue') },
  { route: 'queues/mails', views: ['queue', 'jobs'], shows: /welcome/, subject: 'queue' },
  { route: 'queues/mails?id=mail-1', views: ['jobs'], shows: /welcome/, subject: 'queue' },
  { route: 'clients', views: ['clients'], shows: /importer/, subject: 'client', whenDeleted: /./, whenDenied: /Only your own/ },
  {
    route: 'clients/metrics?clientId=importer',
    views: ['client'],
    shows: /User:ANONYMOUS at/,
    subject: 'client',
    whenDeleted: /No connection of this client/,
    whenDenied: /Only your own/,
  },
  { route: 'schemas', views: ['schemas'], shows: /names-value/, ...listOf('schema') },
  { route: 'schemas/names-value', views: ['subject'], shows: /1 version/, subject: 'schema' },
  { route: 'brokers', views: ['brokers'], shows: /online/, source: 'stream' },
  // operations.slow.test.ts removes a broker while its page is open.
  { route: 'brokers/1', views: ['broker'], shows: /Bytes in/ },
  { route: 'transactions', views: ['transactions'], shows: /payroll/, whenDenied: /only what you may describe/ },
  { route: 'moves', views: ['reassignments'], shows: /balancing is on/ },
  { route: 'mirrors', views: ['mirrors'], shows: /legacy/ },
  { route: 'backup', views: ['backup'], shows: /Restore command/ },
  { route: 'access/acls', views: ['access'], shows: /User:carl/, subject: 'acl', whenDeleted: /./ },
  { route: 'access/users', views: ['access'], shows: /carl/, subject: 'user', whenDeleted: /./ },
  { route: 'access/quotas', views: ['access'], shows: /importer/, subject: 'quota', whenDeleted: /./ },
  { route: 'audit', views: ['audit'], shows: /ANONYMOUS/, source: 'once' },
];

/** Reduces a route to its kind of page, by dropping the query and the subject's name. */
export function kindOf(route: string): string {
  const [section = '', name, part] = route.replace(/^#\/|\?.*/g, '').split('/');
  if (section === 'access') return `access/${name ?? 'acls'}`;
  if (name === undefined) return section;
  return `${section}/*/${part ?? (section === 'topics' ? 'messages' : '')}`;
}
