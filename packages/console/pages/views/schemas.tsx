// The list of schema registry subjects, each with its latest version.
import type { NewSchema, Page, SubjectRow } from '../../src/contract.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Field, Select, TextArea } from '../parts/fields.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Name } from '../parts/texts.tsx';
import { ApiError, call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo } from '../state/route.ts';
import { session } from '../state/session.ts';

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
  const [isAdding, setIsAdding] = useDraft('subject.isAdding', false);
  const { data } = useApi<Page<SubjectRow>>(['subjects'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      <header class="head">
        <h1>Schemas</h1>
        <Search label="Search subjects" />
        {session.value?.isReadOnly === false && (
          <button type="button" class="primary" onClick={() => setIsAdding(true)}>
            New subject
          </button>
        )}
      </header>
      <Table
        label="Subjects"
        isFilteredByAcls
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
      {isAdding && <NewSubject onClose={() => setIsAdding(false)} />}
    </>
  );
}

const formats = ['AVRO', 'JSON', 'PROTOBUF'].map((value) => ({ value, text: nameOfType(value) }));

function NewSubject({ onClose }: { onClose: () => void }) {
  const [typed, setTyped] = useDraft('subject.name', '');
  const [type, setType] = useDraft('subject.type', 'AVRO');
  const [text, setText] = useDraft('subject.text', '');
  const name = typed.trim();
  async function register(): Promise<void> {
    if (await subjectExists(name)) throw new Error(`The subject ${name} already exists. Add a version on its page.`);
    await call(['subjects', name, 'versions'], { method: 'POST', body: { text, type } satisfies NewSchema });
    go(linkTo(['schemas', name]));
  }
  return (
    <Dialog
      title="New subject"
      action="Register"
      isReady={name !== '' && text !== ''}
      unknownOutcome="The schema may have been registered."
      onConfirm={register}
      onClose={onClose}
    >
      <div class="pair">
        <Field label="Subject" value={typed} onText={setTyped} placeholder="orders-value" />
        <Select label="Format" value={type} choices={formats} onText={setType} />
      </div>
      <TextArea label="Schema" rows={12} value={text} onText={setText} />
    </Dialog>
  );
}

async function subjectExists(name: string): Promise<boolean> {
  try {
    await call(['subjects', name]);
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return false;
    throw error;
  }
}
