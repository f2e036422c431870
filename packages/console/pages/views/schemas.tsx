// The list of schema registry subjects, each with its latest version.
import type { Page, SubjectRow } from '../../src/contract.ts';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Name } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';

const columns: readonly Column<SubjectRow>[] = [
  {
    id: 'name',
    title: 'Subject',
    isSortable: true,
    cell: ({ name }) => (
      <a href={linkTo(['schemas', name])}>
        <Name text={name} />
      </a>
    ),
  },
  { id: 'type', title: 'Format', cell: ({ type }) => nameOfType(type) },
  { id: 'version', title: 'Version', isNumber: true, cell: ({ version }) => version },
  { id: 'id', title: 'Schema id', isNumber: true, isMinor: true, cell: ({ id }) => id },
];

export function nameOfType(type: string): string {
  return { AVRO: 'Avro', JSON: 'JSON Schema', PROTOBUF: 'Protobuf' }[type] ?? type;
}

const refreshMs = 5000;

export function Schemas() {
  const { query, sort, offset, search } = useListQuery('name');
  const { data } = useApi<Page<SubjectRow>>(['subjects'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      <header class="head">
        <h1>Schemas</h1>
        <Search label="Search subjects" />
      </header>
      <Table
        label="Subjects"
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ name }) => name}
        empty={
          search === ''
            ? 'There are no schemas yet. Producers register them automatically through their serializers.'
            : `No subject contains “${search}”.`
        }
      />
      {data !== null && <Paging total={data.total} offset={offset} noun="subjects" />}
    </>
  );
}
