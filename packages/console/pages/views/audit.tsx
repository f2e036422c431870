// The Audit trail page, and the same search for one topic. The filters are stored in the URL, so that a search can be shared.
import { useState } from 'preact/hooks';
import type { AuditPage, AuditRow } from '../../src/contract.ts';
import { count, inputTime, localTime, plural, visibleLine, zoneAt } from '../format.ts';
import { Field, Select } from '../parts/fields.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Badge, Empty, Name, type Tone } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { changeQuery, go, linkTo, route } from '../state/route.ts';

const tones: Readonly<Record<AuditRow['outcome'], Tone>> = { success: 'good', denied: 'bad', failed: 'warn', unknown: 'warn' };
const outcomes = [{ value: '', text: 'any' }, ...Object.keys(tones).map((value) => ({ value, text: value }))];
const maxShownChanges = 4;

const columns: readonly Column<AuditRow>[] = [
  {
    id: 'time',
    title: 'Time',
    cell: ({ time }) => (
      <time dateTime={time} title={time}>
        <span class="unbroken">{localTime(Date.parse(time)).slice(0, 19)}</span>
        <div class="quiet">{zoneAt(Date.parse(time))}</div>
      </time>
    ),
  },
  { id: 'user', title: 'User', cell: (event) => <Actor event={event} /> },
  { id: 'action', title: 'Action', cell: ({ action }) => action },
  {
    id: 'resource',
    title: 'Resource',
    cell: ({ resourceType, resource }) => (
      <div>
        <a href={linkTo(['audit'], { resource: `${resourceType}:${resource}` })}>
          <Name text={resource} />
        </a>
        <div class="quiet">{resourceType}</div>
      </div>
    ),
  },
  {
    id: 'outcome',
    title: 'Outcome',
    cell: (event) => (
      <Badge tone={tones[event.outcome]}>{event.count === 1 ? event.outcome : `${event.outcome} × ${count(event.count)}`}</Badge>
    ),
  },
  { id: 'details', title: 'Details', cell: (event) => <Details event={event} /> },
];

export function Audit() {
  return (
    <>
      <header class="head">
        <h1>Audit trail</h1>
      </header>
      <AuditSearch />
    </>
  );
}

/** If `resource` is given, only the events that concern it are shown. */
export function AuditSearch({ resource }: { resource?: string }) {
  const { path, query } = route.value;
  const filters = Object.fromEntries(query);
  const { data, status, reload } = useApi<AuditPage>(['audit'], {
    query: { ...filters, resource: resource ?? query.get('resource') },
    everyMs: null,
  });
  if (data?.isEnabled === false) {
    return (
      <Empty>
        <p>
          Audit events are only in the brokers’ logs. To search them here, set <code>jackdaw.audit.topic.enable=true</code> on
          every broker.
        </p>
      </Empty>
    );
  }
  return (
    <>
      <Filters key={location.hash} hasResource={resource === undefined} onSearch={reload} />
      {data !== null && data.dropped > 0 && (
        <p class="note warn">The audit topic lacks {plural(data.dropped, 'dropped event')}. See the brokers’ logs.</p>
      )}
      {data !== null && data.unnamed > 0 && (
        <p class="note warn">This search cannot check {plural(data.unnamed, 'request')} that the brokers only counted.</p>
      )}
      {query.get('user')?.startsWith('sub:') === true && (
        <p class="note">A search by subject omits what was done with delegation tokens. To include that, search for the user.</p>
      )}
      <div class="audit" aria-busy={status === 'loading'}>
        <Table
          label="Audit events"
          columns={columns}
          rows={data?.events ?? null}
          keyOf={({ incarnationId, sequence }) => `${incarnationId} ${sequence}`}
          empty={data?.next === null ? 'No event matches.' : 'No match so far. Choose Older to continue the search.'}
        />
      </div>
      {data !== null && (data.next !== null || query.has('before')) && (
        <nav class="paging" aria-label="Pages of events">
          <button type="button" disabled={!query.has('before')} onClick={() => go(linkTo(path, { ...filters, before: null }))}>
            Newest
          </button>
          <button type="button" disabled={data.next === null} onClick={() => go(linkTo(path, { ...filters, before: data.next }))}>
            Older
          </button>
        </nav>
      )}
    </>
  );
}

function Filters({ hasResource, onSearch }: { hasResource: boolean; onSearch: () => void }) {
  const { query } = route.value;
  const [user, setUser] = useState(query.get('user') ?? '');
  const [resource, setResource] = useState(query.get('resource') ?? '');
  const [outcome, setOutcome] = useState(query.get('outcome') ?? '');
  const [since, setSince] = useState(inputTime(Number(query.get('since'))));
  const [until, setUntil] = useState(inputTime(Number(query.get('until'))));
  const search = (event: Event): void => {
    event.preventDefault();
    // The time inputs have no milliseconds. Add 999 ms to `until`, so that the search includes all of its last second.
    changeQuery({
      user,
      resource,
      outcome,
      since: since && Date.parse(since),
      until: until && Date.parse(until) + 999,
      before: null,
    });
    onSearch();
  };
  return (
    <form class="toolbar" role="search" onSubmit={search}>
      <Field label="User" value={user} onText={setUser} />
      {hasResource && <Field label="Resource" placeholder="orders, or group:billing-*" value={resource} onText={setResource} />}
      <Select label="Outcome" value={outcome} choices={outcomes} onText={setOutcome} />
      <Field label="Since" type="datetime-local" value={since} onText={setSince} />
      <Field label="Until" type="datetime-local" value={until} onText={setUntil} />
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}

function Actor({ event: { principal, tokenSubject, grantingGroups = [], address, via, clientId, nodeId } }: { event: AuditRow }) {
  return (
    <div title={`Recorded by broker ${nodeId}${clientId === null ? '' : `, client id ${visibleLine(clientId)}`}`}>
      {principal === null ? (
        'unknown'
      ) : (
        <a href={linkTo(['audit'], { user: principal })}>
          <Name text={principal.replace(/^User:(?!.*:)/, '')} />
        </a>
      )}
      <div class="quiet">{[address, via].filter((part) => part !== null).join(' · ')}</div>
      {typeof tokenSubject === 'string' && principal?.endsWith(tokenSubject) !== true && (
        <div class="quiet">
          subject <Name text={tokenSubject} />
        </div>
      )}
      {grantingGroups.map((group) => (
        <div key={group} class="quiet">
          allowed by <Name text={group} />
        </div>
      ))}
    </div>
  );
}

function Details({ event: { changes, error } }: { event: AuditRow }) {
  const lines = changes.map(({ name, old, new: value }, i) => (
    <div key={i}>
      <span class="quiet">{visibleLine(name)}:</span> {typeof old === 'string' && `${visibleLine(old)} → `}
      {value === null ? <i>none</i> : visibleLine(value)}
    </div>
  ));
  return (
    <div class="audit-details">
      {error !== null && <div>{visibleLine(error)}</div>}
      {lines.slice(0, maxShownChanges)}
      {lines.length > maxShownChanges && (
        <details>
          <summary>{lines.length - maxShownChanges} more</summary>
          {lines.slice(maxShownChanges)}
        </details>
      )}
    </div>
  );
}
