// The config table of a topic or broker, with each key's value, source and default.
import { useState } from 'preact/hooks';
import { formatDuration } from '@jackdaw/base/notation';
import type { ConfigEntry, ConfigPatch, ConfigPatchResult } from '../../src/contract.ts';
import { bytes, count, visibleLine } from '../format.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { route } from '../state/route.ts';
import { Dialog, stayOpen } from './dialog.tsx';
import { Field, Select } from './fields.tsx';
import { ActionButton } from './form.tsx';
import { QueryCheck } from './query-fields.tsx';
import { Search, Table, type Column } from './table.tsx';
import { Badge, Prose } from './texts.tsx';

const sources: Readonly<Record<ConfigEntry['source'], string>> = {
  default: 'default',
  file: 'static config',
  cluster: 'cluster',
  broker: 'this broker',
  topic: 'this topic',
};

/** Brokers list this config only once it is set, so the table adds it. */
const unprotected: ConfigEntry = {
  name: 'jackdaw.protected',
  value: 'false',
  defaultValue: 'false',
  source: 'default',
  isReadOnly: false,
  documentation: 'Whether brokers reject requests that would delete the topic or its records.',
  type: 'boolean',
};

/** A broker has hundreds of configs, and their descriptions make the rows tall. */
const brokerConfigsPerPage = 20;

export function ConfigTable({ path, mayChange }: { path: readonly string[]; mayChange: boolean }) {
  const { data } = useApi<{ entries: readonly ConfigEntry[] }>(path);
  const search = route.value.query.get('search') ?? '';
  const isChangedOnly = route.value.query.get('changed') === '1';
  const [edited, setEdited] = useDraft<ConfigEntry | null>('config.edited', null);
  const listed = data?.entries ?? null;
  const lacksProtection = path[0] === 'topics' && listed?.every(({ name }) => name !== unprotected.name) === true;
  const entries = lacksProtection ? [...listed, unprotected].sort((a, b) => (a.name < b.name ? -1 : 1)) : listed;
  const searchText = search.toLowerCase();
  const found = entries?.filter(
    (entry) =>
      (!isChangedOnly || entry.source !== 'default') && `${entry.name} ${entry.documentation}`.toLowerCase().includes(searchText),
  );
  const rows = searchText === '' ? found : found?.toSorted((a, b) => rankOf(a.name, searchText) - rankOf(b.name, searchText));
  const changed = entries?.filter(({ source }) => source !== 'default').length;
  return (
    <>
      <div class="toolbar">
        <Search label="Search configs" placeholder="Search config names and descriptions" />
        <QueryCheck name="changed" label={`Non-default values only${changed === undefined ? '' : ` (${count(changed)})`}`} />
      </div>
      <Table
        key={`${isChangedOnly} ${search}`}
        label="Configuration"
        columns={columnsFor(mayChange, setEdited)}
        rows={rows ?? null}
        keyOf={({ name }) => name}
        empty="No matching configs."
        maxRows={path[0] === 'brokers' ? brokerConfigsPerPage : undefined}
      />
      {edited !== null && data !== null && <EditDialog entry={edited} path={path} onClose={() => setEdited(null)} />}
    </>
  );
}

/** Ranks search results: exact matches first, then prefix matches, substring matches and matches in the documentation only. */
function rankOf(name: string, searchText: string): number {
  const at = name.toLowerCase().indexOf(searchText);
  if (at < 0) return 3;
  if (at > 0) return 2;
  return name.length === searchText.length ? 0 : 1;
}

function columnsFor(mayChange: boolean, onEdit: (entry: ConfigEntry) => void): readonly Column<ConfigEntry>[] {
  return [
    {
      id: 'name',
      title: 'Key',
      cell: ({ name, documentation }) => (
        <div class="config-key">
          <code>{name}</code>
          <small>{documentation}</small>
        </div>
      ),
    },
    {
      id: 'value',
      title: 'Value',
      cell: ({ name, type, value, defaultValue, source }) => (
        <div class="config-value">
          <code class={source === 'default' ? 'quiet' : ''}>{valueText(value, type)}</code>
          {meaningOf(name, value) !== '' && <small>{meaningOf(name, value)}</small>}
          {defaultValue !== value && defaultValue !== null && <small>default {valueText(defaultValue, type)}</small>}
        </div>
      ),
    },
    {
      id: 'source',
      title: 'Source',
      cell: ({ source }) => <Badge tone={source === 'default' ? 'quiet' : 'accent'}>{sources[source]}</Badge>,
    },
    ...(mayChange
      ? [
          {
            id: 'edit',
            title: '',
            cell: (entry: ConfigEntry) =>
              !entry.isReadOnly && (
                <button type="button" class="small" aria-label={`Change ${entry.name}`} onClick={() => onEdit(entry)}>
                  Change
                </button>
              ),
          },
        ]
      : []),
  ];
}

/** Formats a duration or size config for humans. For example, `retention.ms=604800000` is shown as 7d. */
function meaningOf(name: string, value: string | null): string {
  const number = Number(value);
  if (value === null || value === '' || !(number >= 1000) || number > Number.MAX_SAFE_INTEGER) return '';
  if (name.endsWith('.ms')) return formatDuration(number);
  return name.endsWith('.bytes') ? bytes(number) : '';
}

function valueText(value: string | null, type: string): string {
  if (value === null) return /password/i.test(type) ? '••••••' : '(none)';
  return value === '' ? '(empty)' : visibleLine(value);
}

interface EditProps {
  readonly entry: ConfigEntry;
  readonly path: readonly string[];
  readonly onClose: () => void;
}

const scopes = [
  { value: 'broker', text: 'This broker' },
  { value: 'cluster', text: 'All brokers' },
];

function EditDialog({ entry, path, onClose }: EditProps) {
  const { name, documentation, type, defaultValue, source } = entry;
  const isBroker = path[0] === 'brokers';
  const [value, setValue] = useDraft('config.value', entry.value ?? '');
  const [scope, setScope] = useDraft<string>('config.scope', isBroker ? (source === 'cluster' ? 'cluster' : 'broker') : 'topic');
  const [unconfirmed, setUnconfirmed] = useState<UnconfirmedChange | null>(null);
  /** Applies a change at once, unless its dry run has warnings. */
  async function patch(body: ConfigPatch): Promise<typeof stayOpen | void> {
    const target = scope === 'cluster' ? ['brokers', 'default', 'config'] : path;
    const apply = () => call<void>(target, { method: 'PATCH', body });
    const preview = await call<ConfigPatchResult>(target, { method: 'PATCH', body, query: { dryRun: true } });
    if (preview.warnings.length === 0) return await apply();
    setUnconfirmed({ ...preview, apply });
    return stayOpen;
  }
  if (unconfirmed !== null) return <WarningDialog name={name} change={unconfirmed} onClose={onClose} />;
  return (
    <Dialog
      title={name}
      action="Save"
      isReady={value !== entry.value || (isBroker && scope !== source)}
      onConfirm={() => patch({ set: { [name]: value } })}
      onClose={onClose}
    >
      <p>{documentation}</p>
      <Field
        label={`Value (${type})`}
        value={value}
        onText={setValue}
        hint={`Default: ${valueText(defaultValue, type)}${unitHint(name)}`}
      />
      {isBroker && <Select label="Apply to" value={scope} choices={scopes} onText={setScope} />}
      {scope === 'cluster' && source === 'broker' && (
        <p class="note warn">This broker's override takes precedence until you remove it.</p>
      )}
      {scope === source && (
        <p>
          <ActionButton
            class="link"
            title={scope === 'cluster' ? 'Remove this cluster-wide value' : 'Remove this override and use the cluster default'}
            onRun={async () => {
              if ((await patch({ reset: [name] })) !== stayOpen) onClose();
            }}
          />
        </p>
      )}
    </Dialog>
  );
}

interface UnconfirmedChange extends ConfigPatchResult {
  readonly apply: () => Promise<void>;
}

function WarningDialog({ name, change, onClose }: { name: string; change: UnconfirmedChange; onClose: () => void }) {
  const { deletesRecords, warnings, apply } = change;
  const [isAccepted, setIsAccepted] = useState(!deletesRecords);
  return (
    <Dialog title={`Change ${name}?`} action="Save anyway" isDangerous isReady={isAccepted} onConfirm={apply} onClose={onClose}>
      {warnings.map((warning) => (
        <p key={warning} class="note warn">
          Warning: <Prose text={warning} />.
        </p>
      ))}
      {deletesRecords && (
        <label class="check">
          <input type="checkbox" checked={isAccepted} onChange={(event) => setIsAccepted(event.currentTarget.checked)} />
          Delete these records
        </label>
      )}
    </Dialog>
  );
}

function unitHint(name: string): string {
  if (name.endsWith('.ms')) return '. Accepts a duration such as 7d or 1h30m.';
  return name.endsWith('.bytes') ? '. Accepts a size such as 10GB or 512MiB.' : '';
}
