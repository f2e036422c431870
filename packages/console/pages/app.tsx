// The layout shared by all pages: navigation, cluster identity and connection status.
import type { ComponentChild } from 'preact';
import { useEffect } from 'preact/hooks';
import { duration, visibleLine } from './format.ts';
import { DataScope } from './parts/data-scope.tsx';
import { ActionButton, ActionNotice } from './parts/form.tsx';
import { LostConnection } from './parts/lost-connection.tsx';
import { ChangePassword } from './parts/password-dialog.tsx';
import { receivedDrafts } from './state/draft.ts';
import { overview } from './state/live.ts';
import { linkTo, route } from './state/route.ts';
import { can, isLoginMissing, logOut, session, viewer } from './state/session.ts';
import { Access } from './views/access.tsx';
import { Audit } from './views/audit.tsx';
import { Backup } from './views/backup.tsx';
import { Broker } from './views/broker.tsx';
import { Brokers } from './views/brokers.tsx';
import { Client } from './views/client.tsx';
import { Clients } from './views/clients.tsx';
import { Group } from './views/group.tsx';
import { Groups } from './views/groups.tsx';
import { Login } from './views/login.tsx';
import { Mirrors } from './views/mirrors.tsx';
import { Moves } from './views/reassignments.tsx';
import { Overview } from './views/overview.tsx';
import { Queue } from './views/queue.tsx';
import { Queues } from './views/queues.tsx';
import { Schemas } from './views/schemas.tsx';
import { Subject } from './views/subject.tsx';
import { Topic } from './views/topic.tsx';
import { Topics } from './views/topics.tsx';
import { Transactions } from './views/transactions.tsx';
import { UnreadRecords } from './views/unread-records.tsx';

const navigationItems = [
  { path: '', title: 'Overview' },
  { path: 'topics', title: 'Topics' },
  { path: 'groups', title: 'Groups' },
  { path: 'queues', title: 'Queues' },
  { path: 'clients', title: 'Clients' },
  { path: 'schemas', title: 'Schemas' },
  { path: 'brokers', title: 'Brokers' },
  { path: 'transactions', title: 'Transactions' },
  { path: 'moves', title: 'Reassignments' },
  { path: 'mirrors', title: 'Mirrors' },
  { path: 'backup', title: 'Backup' },
  { path: 'access', title: 'Access' },
  { path: 'audit', title: 'Audit trail' },
] as const;

/** Hides the Schemas page if the cluster has no schema registry. */
function isServed({ path }: { readonly path: string }): boolean {
  return path !== 'schemas' || session.value?.hasSchemas === true;
}

export function App() {
  const { path } = route.value;
  const [section = '', name, part] = path;
  if (session.value === null) return <Waiting />;
  if (isLoginMissing()) return <Login />;
  const { title } = navigationItems.find((one) => one.path === section) ?? { title: 'Console' };
  document.title = `${name === undefined ? '' : `${visibleLine(name)} · `}${title} – Jackdaw`;
  return (
    <div class="frame" key={viewer.value}>
      <a class="skip" href="#content" onClick={focusContent}>
        Skip to content
      </a>
      <Side current={section} />
      <main id="content" tabIndex={-1}>
        <LostConnection />
        <ActionNotice />
        <DataScope key={receivedDrafts.value}>{viewOf(section, name, part)}</DataScope>
      </main>
    </div>
  );
}

function viewOf(section: string, name: string | undefined, part: string | undefined): ComponentChild {
  if (section === '' && !can('describeCluster')) {
    return (
      <p class="empty">
        The overview requires DESCRIBE on the cluster. <a href={linkTo(['topics'])}>Go to your topics</a>
      </p>
    );
  }
  switch (section) {
    case '':
      return <Overview />;
    case 'topics':
      return name === undefined ? <Topics /> : <Topic key={name} name={name} part={part ?? 'messages'} />;
    case 'groups':
      if (name === undefined) return <Groups />;
      return part === 'unread' ? <UnreadRecords key={location.hash} id={name} /> : <Group key={name} id={name} />;
    case 'queues':
      return name === undefined ? <Queues /> : <Queue key={name} name={name} />;
    case 'clients':
      return name === undefined ? <Clients /> : <Client key={location.hash} />;
    case 'schemas':
      return name === undefined ? <Schemas /> : <Subject key={name} name={name} />;
    case 'brokers':
      return name === undefined ? <Brokers /> : <Broker key={name} id={name} />;
    case 'transactions':
      return <Transactions />;
    case 'moves':
      return <Moves />;
    case 'mirrors':
      return <Mirrors />;
    case 'audit':
      return <Audit />;
    case 'backup':
      return <Backup />;
    case 'access':
      return <Access part={name ?? 'acls'} />;
    default:
      return (
        <p class="empty">
          Page not found. <a href={linkTo([])}>Go to the overview</a>
        </p>
      );
  }
}

/** Moves the focus to the main content without changing the URL, whose fragment holds the route. */
function focusContent(event: Event): void {
  event.preventDefault();
  document.querySelector<HTMLElement>('#content')?.focus();
}

function Side({ current }: { current: string }) {
  const user = session.value;
  const verdict = overview.value?.verdict;
  // On a phone, the navigation is one row that scrolls sideways.
  useEffect(() => {
    const link = document.querySelector<HTMLElement>('.side [aria-current]');
    link?.parentElement?.scrollTo({ left: link.offsetLeft - (innerWidth - link.offsetWidth) / 2 });
  }, [current]);
  return (
    <header class="side">
      <a class="brand" href={linkTo([])}>
        <img src="favicon.svg" alt="" width="24" height="24" />
        Jackdaw
      </a>
      <nav aria-label="Pages">
        {navigationItems.filter(isServed).map(({ path, title }) => (
          <a key={path} href={linkTo([path].filter(Boolean))} aria-current={path === current ? 'page' : undefined}>
            {title}
            {path === '' && verdict !== undefined && verdict !== 'healthy' && (
              <i class={`dot ${verdict === 'degraded' ? 'warn' : 'bad'}`} role="img" aria-label={verdict} />
            )}
          </a>
        ))}
      </nav>
      {user !== null && (
        <div class="about">
          {user.isLoginRequired && user.principal !== null && (
            <p title={user.groups.map((group) => `Group:${visibleLine(group)}`).join('\n')}>
              {visibleLine(user.principal)}{' '}
              <ActionButton title="Log out" class="link" unknownOutcome="You may still be logged in." onRun={logOut} />
            </p>
          )}
          {user.isLoginRequired &&
            user.principal !== null &&
            !user.isKnownEverywhere &&
            !user.hasToken &&
            can('alterCluster') && (
              <div>
                <ChangePassword user={user.principal.replace(/^User:/, '')} look="link" />
              </div>
            )}
          {user.isReadOnly && <p title="jackdaw.console=read-only">Read-only</p>}
          <p title={`Cluster ${user.clusterId}`}>Served by broker {user.nodeId}</p>
          <p>{user.version}</p>
        </div>
      )}
    </header>
  );
}

const slowResponseMs = 1000;

/** Shown until the broker's first response arrives. */
function Waiting() {
  return (
    <div class="waiting" role="status">
      <p class="brand">Jackdaw</p>
      <p class="late">The broker has not responded for more than {duration(slowResponseMs)}. Retrying…</p>
    </div>
  );
}
