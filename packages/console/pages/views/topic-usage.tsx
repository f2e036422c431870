// A topic's recent producers and readers, and its dependents: the Usage tab, and the warnings before the topic is deleted.
import type { DependentRow, TopicUsagePage, TopicUserRow } from '../../src/contract.ts';
import { ago, bytes, count, duration, visibleLine } from '../format.ts';
import { Paging, Table, useListQuery, type Column } from '../parts/table.tsx';
import { brokersText } from '../parts/telemetry.tsx';
import { Badge, Name } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';

const refreshMs = 5000;
/** Kafka's default `max.poll.interval.ms`, the time that a consumer may take between polls. */
const currentUserMs = 300_000;
const maxMentionedUsers = 5;
const maxListedDependents = 50;

const unnamedTexts: Partial<Record<TopicUserRow['kind'], string>> = {
  broker: 'The brokers',
  hidden: 'Users that you may not see',
  omitted: 'Users beyond the brokers’ limit',
};

const none = <span class="quiet">–</span>;

const columns: readonly Column<TopicUserRow>[] = [
  { id: 'name', title: 'Client or group', isSortable: true, cell: Identity },
  { id: 'role', title: 'Role', isSortable: true, cell: ({ role }) => role },
  {
    id: 'user',
    title: 'User',
    isSortable: true,
    cell: ({ user }) => (user === null ? none : <Name text={user.replace(/^User:/, '')} />),
  },
  { id: 'address', title: 'Address', isMinor: true, cell: ({ address }) => (address === null ? none : visibleLine(address)) },
  {
    id: 'software',
    title: 'Software',
    isMinor: true,
    cell: ({ software, version }) => (software === null ? none : <Name text={`${software} ${version ?? ''}`} />),
  },
  {
    id: 'rate',
    title: 'Rate',
    isNumber: true,
    isSortable: true,
    cell: ({ bytesPerSecond }) => (bytesPerSecond === null ? none : `${bytes(bytesPerSecond)}/s`),
  },
  { id: 'lastUse', title: 'Last use', isNumber: true, isSortable: true, cell: ({ idleMs }) => ago(0, idleMs) },
];

export function TopicUsage({ name }: { name: string }) {
  const { query, sort, offset } = useListQuery('lastUse', true);
  const { data } = useApi<TopicUsagePage>(['topics', name, 'usage'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      {data !== null && <Coverage usage={data} />}
      {data !== null && <Dependents subject="This topic" dependents={data.dependents} max={maxListedDependents} />}
      <Table
        label="Producers and readers"
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={keyOf}
        empty="The brokers know of no producer or reader."
      />
      {data !== null && <Paging total={data.total} offset={offset} noun="producers and readers" />}
    </>
  );
}

export function DeletionWarnings({ name }: { name: string }) {
  const query = { sort: 'lastUse', descending: true, limit: maxMentionedUsers + 1 };
  const { data, status } = useApi<TopicUsagePage>(['topics', name, 'usage'], { query });
  if (data === null) return <p class="quiet">{status === 'loading' ? 'Checking who uses it…' : 'It is unknown who uses it.'}</p>;
  return (
    <>
      <Dependents subject="It" dependents={data.dependents} />
      <CurrentUsers usage={data} />
    </>
  );
}

/** Warns of what needs one of a queue's topics, other than the queue. */
export function QueueTopicDependents({ queue, topic }: { queue: string; topic: string }) {
  const { data } = useApi<TopicUsagePage>(['topics', topic, 'usage'], { query: { limit: 1 } });
  return <Dependents subject={topic} dependents={data?.dependents.filter(({ name }) => name !== queue) ?? []} />;
}

function Dependents({
  subject,
  dependents,
  max = maxMentionedUsers,
}: {
  subject: string;
  dependents: readonly DependentRow[];
  max?: number;
}) {
  if (dependents.length === 0) return null;
  return (
    <div class="note warn" role="status">
      {subject} is needed by:
      <ul>
        {dependents.slice(0, max).map(({ text }) => (
          <li key={text}>{visibleLine(text)}</li>
        ))}
        {dependents.length > max && <li>and {count(dependents.length - max)} more</li>}
      </ul>
    </div>
  );
}

function CurrentUsers({ usage }: { usage: TopicUsagePage }) {
  const current = usage.items.filter(({ idleMs }) => idleMs < currentUserMs);
  if (current.length === 0) return <Coverage usage={usage} />;
  return (
    <div class="note warn" role="status">
      It was used in the last {duration(currentUserMs)} by:
      <ul>
        {current.slice(0, maxMentionedUsers).map((row) => (
          <li key={keyOf(row)}>
            <Identity {...row} />, {row.role}
            {row.user !== null && ` (${visibleLine(`${row.user} at ${row.address}`)})`}
          </li>
        ))}
        {current.length > maxMentionedUsers && <li>and others, which the Usage tab lists</li>}
      </ul>
    </div>
  );
}

function Identity({ kind, name, clientId }: TopicUserRow) {
  const id = clientId ?? name;
  if (id === null) return <span>{unnamedTexts[kind]}</span>;
  return (
    <>
      {kind === 'group' ? (
        <a href={linkTo(['groups', id])}>
          <Name text={id} />
        </a>
      ) : (
        <Name text={id} />
      )}
      {kind !== 'client' && [
        ' ',
        <Badge key="kind" tone="quiet">
          {kind}
        </Badge>,
      ]}
    </>
  );
}

function Coverage({ usage }: { usage: TopicUsagePage }) {
  const { observedMs, unreachableBrokers } = usage;
  if (observedMs > 0) {
    return <p class="quiet">The brokers have observed this topic for {duration(observedMs)}. Earlier uses may be missing.</p>;
  }
  const cause =
    unreachableBrokers.length > 0
      ? `No response from ${brokersText(unreachableBrokers)}.`
      : 'A broker or a partition is offline.';
  return (
    <p class="note warn" role="status">
      {cause} This topic may have users that are not shown.
    </p>
  );
}

function keyOf({ bytesPerSecond: _rate, idleMs: _idleMs, ...identity }: TopicUserRow): string {
  return JSON.stringify(identity);
}
