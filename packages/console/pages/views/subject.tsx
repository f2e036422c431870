// The page for one subject: its versions, diffs between them, and a form that checks a new version's compatibility before
// registering it.
import { useState } from 'preact/hooks';
import { indentedJson } from '@jackdaw/base/json-text';
import type { NewSchema, RegisteredVersion, SchemaCheck, SubjectDetail } from '../../src/contract.ts';
import { plural, visible } from '../format.ts';
import { Select, TextArea } from '../parts/fields.tsx';
import { Form } from '../parts/form.tsx';
import { Skeleton } from '../parts/table.tsx';
import { Badge, Copy, Name, Problem } from '../parts/texts.tsx';
import { foldUnchanged, lineDiff } from '../schemas/line-diff.ts';
import { announce, useAction } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { changeQuery, linkTo, route } from '../state/route.ts';
import { session } from '../state/session.ts';
import { nameOfType } from './schemas.tsx';

type Version = SubjectDetail['versions'][number];

export function Subject({ name }: { name: string }) {
  const { data } = useApi<SubjectDetail>(['subjects', name]);
  const [isEditing, setIsEditing] = useDraft('schema.isEditing', false);
  const latest = data?.versions[0];
  const mayChange = session.value?.isReadOnly === false;
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['schemas'])}>Schemas</a> <span class="quiet">/</span> <Name text={name} />
        </h1>
        {data !== null && (
          <p class="summary">
            <span>{nameOfType(latest?.type ?? 'AVRO')}</span>
            <span>{plural(data.total, 'version')}</span>
            <span title="Compatibility level">{data.compatibility.toLowerCase().replace('_', ' ')}</span>
          </p>
        )}
        {latest !== undefined && mayChange && !isEditing && (
          <div class="buttons">
            <button type="button" onClick={() => setIsEditing(true)}>
              New version
            </button>
          </div>
        )}
      </header>
      {data === null && <Skeleton />}
      {isEditing && latest !== undefined && <NewVersion name={name} latest={latest} onClose={() => setIsEditing(false)} />}
      {data !== null && !isEditing && <Versions versions={data.versions} />}
    </>
  );
}

function Versions({ versions }: { versions: readonly Version[] }) {
  const { query } = route.value;
  const shown = versions.find(({ version }) => String(version) === query.get('version')) ?? versions[0];
  if (shown === undefined) return null;
  const older = versions.filter(({ version }) => version < shown.version);
  const chosen = query.get('to');
  const base = chosen === 'none' ? undefined : (older.find(({ version }) => String(version) === chosen) ?? older[0]);
  return (
    <>
      <div class="toolbar">
        <Select
          label="Version"
          value={String(shown.version)}
          choices={versions.map(({ version }) => ({ value: String(version), text: String(version) }))}
          onText={(version) => changeQuery({ version, to: null })}
        />
        {older.length > 0 && (
          <Select
            label="Compared with"
            value={base === undefined ? 'none' : String(base.version)}
            choices={[
              ...older.map(({ version }) => ({ value: String(version), text: `version ${version}` })),
              { value: 'none', text: 'nothing' },
            ]}
            onText={(to) => changeQuery({ to })}
          />
        )}
        <span class="quiet">schema id {shown.id}</span>
        <Copy text={shown.text} label="the schema" />
      </div>
      <Text key={`${shown.version} ${base?.version}`} before={base?.text} after={shown.text} />
      {shown.references.length > 0 && (
        <>
          <h2>References</h2>
          <ul>
            {shown.references.map((reference) => (
              <li key={reference.name}>
                <Name text={reference.name} />:{' '}
                <a href={linkTo(['schemas', reference.subject], { version: reference.version })}>
                  <Name text={reference.subject} /> version {reference.version}
                </a>
              </li>
            ))}
          </ul>
        </>
      )}
    </>
  );
}

const marks = { same: ' ', added: '+', removed: '-' } as const;

/** Shows a schema, marking the lines added and removed since the compared version. Long unchanged parts are folded. */
function Text({ before, after }: { before: string | undefined; after: string }) {
  const [isWhole, setIsWhole] = useState(false);
  const text = indentedJson(after);
  const lines = lineDiff(before === undefined ? text : indentedJson(before), text);
  return (
    <pre class="content schema" aria-label="Schema">
      {(isWhole ? lines : foldUnchanged(lines)).map((line, index) =>
        typeof line === 'number' ? (
          <div key={index}>
            <button type="button" class="link" title="Show the whole schema" onClick={() => setIsWhole(true)}>
              … {plural(line, 'unchanged line')}
            </button>
          </div>
        ) : (
          <div key={index} class={line.kind}>
            {before !== undefined && `${marks[line.kind]} `}
            {visible(line.text)}
          </div>
        ),
      )}
    </pre>
  );
}

interface NewVersionProps {
  readonly name: string;
  readonly latest: Version;
  readonly onClose: () => void;
}

function NewVersion({ name, latest, onClose }: NewVersionProps) {
  const [text, setText] = useDraft('schema.text', indentedJson(latest.text));
  const [checked, setChecked] = useState<{ readonly text: string; readonly result: SchemaCheck } | null>(null);
  const action = useAction({ title: 'Register', unknownOutcome: 'The schema may have been registered.' });
  const body: NewSchema = { text, type: latest.type, references: latest.references };
  const result = checked?.text === text ? checked.result : null;
  async function submit(): Promise<void> {
    if (result?.isCompatible !== true) {
      const check = await call<SchemaCheck>(['subjects', name, 'check'], { method: 'POST', body, isHarmless: true });
      setChecked({ text, result: check });
      return;
    }
    const { id, version, isNew } = await call<RegisteredVersion>(['subjects', name, 'versions'], { method: 'POST', body });
    const position = version === null ? `schema ${id}` : `version ${version}`;
    if (isNew) announce(`Registered ${position}.`);
    else announce(`Nothing was registered, because this schema equals ${position}.`, 'warn');
    changeQuery({ version: isNew ? null : version, to: null });
    onClose();
  }
  return (
    <Form class="panel" action={action} onSubmit={submit}>
      <TextArea label="Schema" rows={20} value={text} onText={setText} />
      {action.error !== null && <Problem text={action.error} />}
      {result !== null && (
        <div role="status">
          <Badge tone={result.isCompatible ? 'good' : 'bad'}>{result.isCompatible ? 'Compatible' : 'Not compatible'}</Badge>
          {result.problems.map((problem) => (
            <p key={problem}>{visible(problem)}</p>
          ))}
        </div>
      )}
      <div class="actions">
        <button type="button" disabled={action.isBusy} onClick={onClose}>
          Cancel
        </button>
        <button type="submit" class="primary" disabled={action.isBusy}>
          {result?.isCompatible === true ? 'Register' : 'Check'}
        </button>
      </div>
    </Form>
  );
}
