// The list of groups, sorted by descending lag by default.
import type { GroupRow, ListedLag, Page } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { Figure } from '../parts/figure.tsx';
import { TimeLag, Trend } from '../parts/lag.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Badge, Command, Name, type Tone } from '../parts/texts.tsx';
import { clusterCommand } from '../state/command.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { Lag } from './topics.tsx';

/** Compares case-insensitively, because Kafka's protocols spell states differently (`Stable`, `STABLE`). */
export function groupTone(state: string): Tone {
  const word = state.toLowerCase();
  if (word === 'stable') return 'good';
  return word === 'empty' || word === 'dead' ? 'quiet' : 'warn';
}

const columns: readonly Column<GroupRow>[] = [
  {
    id: 'name',
    title: 'Group',
    isSortable: true,
    cell: ({ id, isShare }) => (
      <>
        <a href={linkTo(['groups', id])}>
          <Name text={id} />
        </a>
        {isShare && <small class="quiet note">share group</small>}
      </>
    ),
  },
  {
    id: 'state',
    title: 'State',
    isSortable: true,
    isMinor: true,
    cell: ({ state }) => <Badge tone={groupTone(state)}>{state}</Badge>,
  },
  { id: 'lag', title: 'Lag', isNumber: true, isSortable: true, cell: GroupLag },
  { id: 'lagSeconds', title: 'Time lag', isNumber: true, isSortable: true, cell: TimeLag },
  { id: 'trend', title: 'Trend', isMinor: true, cell: Trend },
  { id: 'members', title: 'Members', isNumber: true, isSortable: true, isMinor: true, cell: ({ members }) => count(members) },
  { id: 'topics', title: 'Topics', isNumber: true, isSortable: true, isMinor: true, cell: ({ topics }) => count(topics) },
  { id: 'coordinator', title: 'Coordinator', isMinor: true, cell: ({ coordinator }) => `broker ${coordinator}` },
];

/** Shows a group's lag and the number of partitions that are offline or have no committed offset. */
export function GroupLag({ lag, uncommitted, offline, omittedPartitions, isShare = false }: ListedLag & { isShare?: boolean }) {
  return (
    <>
      {lag === null ? <Figure value={null} /> : <Lag value={lag} />}
      {offline > 0 && <small class="text-warn note"> {plural(offline, 'offline partition')}</small>}
      {omittedPartitions > 0 && (
        <small class="quiet note" title="The group has no committed offset for them, and no subscription">
          {' '}
          {plural(omittedPartitions, 'partition')} not counted
        </small>
      )}
      {uncommitted > 0 && (
        <small class="quiet note">
          {' '}
          {plural(uncommitted, 'partition')} {isShare ? 'not fetched yet' : 'with no committed offset'}
        </small>
      )}
    </>
  );
}

const refreshMs = 3000;

export function Groups() {
  const { query, sort, offset, search } = useListQuery('lag', true);
  const { data } = useApi<Page<GroupRow>>(['groups'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      <header class="head">
        <h1>Groups</h1>
        <Search label="Search groups" />
      </header>
      <Table
        label="Groups"
        isFilteredByAcls
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ id }) => id}
        empty={search === '' ? <NoGroups /> : `No group matches “${search}”.`}
      />
      {data !== null && <Paging total={data.total} offset={offset} noun="groups" />}
    </>
  );
}

function NoGroups() {
  return (
    <>
      <p>There are no consumer groups yet. Start one:</p>
      <Command text={clusterCommand('consume orders --group billing')} />
    </>
  );
}
