// The Access page: ACLs, users and quotas.
import { aclResourceName, quotaTypes } from '@jackdaw/base/notation';
import type { AclRow, DeletedUser, QuotaRow, UserRow } from '../../src/contract.ts';
import { AclDialog, QuotaDialog, UserDialog } from '../parts/access-dialogs.tsx';
import { useState } from 'preact/hooks';
import { plural, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Tabs } from '../parts/fields.tsx';
import { ChangePassword } from '../parts/password-dialog.tsx';
import { Search, Table, type Column } from '../parts/table.tsx';
import { Badge, Empty, Name, Prose } from '../parts/texts.tsx';
import { announce } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { linkTo, route } from '../state/route.ts';
import { can } from '../state/session.ts';

const tabs = [
  { value: 'acls', text: 'ACLs' },
  { value: 'users', text: 'Users' },
  { value: 'quotas', text: 'Quotas' },
].map((tab) => ({ ...tab, href: linkTo(['access', tab.value]) }));

export function Access({ part }: { part: string }) {
  return (
    <>
      <header class="head">
        <h1>Access</h1>
      </header>
      <Tabs label="Access sections" tabs={tabs} current={part} />
      {part === 'users' ? <Users /> : part === 'quotas' ? <Quotas /> : <Acls />}
    </>
  );
}

interface ListProps<Row> {
  readonly kind: 'acls' | 'users' | 'quotas';
  readonly columns: readonly Column<Row>[];
  readonly keyOf: (row: Row) => string;
  readonly onRemove: (row: Row) => Promise<unknown>;
  /** Renders a row's actions other than Remove. */
  readonly actionsOf?: (row: Row) => preact.ComponentChild;
  readonly add: string;
  readonly empty: string;
  readonly dialog: (props: { onClose: () => void }) => preact.ComponentChild;
}

type ListData<Row> = { readonly [Kind in ListProps<Row>['kind']]?: readonly Row[] } & {
  readonly warning?: string;
  readonly hasNoAuthorizer?: true;
};

function withoutAuthorizer({ message }: Error): { hasNoAuthorizer: true } | null {
  return /no authorizer/i.test(message) ? { hasNoAuthorizer: true } : null;
}

/** The list shared by ACLs, users and quotas, which differ only in their columns and dialog. */
function List<Row>({ kind, columns, keyOf, onRemove, actionsOf, add, empty, dialog }: ListProps<Row>) {
  const { data } = useApi<ListData<Row>>([kind], { recover: withoutAuthorizer });
  const search = route.value.query.get('search') ?? '';
  const [removed, setRemoved] = useState<Row | null>(null);
  const [isAdding, setIsAdding] = useDraft('access.isAdding', false);
  const searchText = search.toLowerCase();
  const rows = data?.[kind]?.filter((row) => keyOf(row).toLowerCase().includes(searchText)) ?? null;
  const mayAlter = can(kind === 'quotas' ? 'alterConfigs' : 'alterCluster');
  const remove: Column<Row> = {
    id: 'remove',
    title: '',
    cell: (row) => (
      <div class="actions">
        {actionsOf?.(row)}
        <button type="button" class="small danger-quiet" onClick={() => setRemoved(row)}>
          Remove
        </button>
      </div>
    ),
  };
  if (data?.hasNoAuthorizer === true) {
    return <Empty>No authorizer is configured, so all operations are allowed. Set authorizer.class.name to enable ACLs.</Empty>;
  }
  return (
    <>
      <div class="toolbar">
        <Search label="Search" />
        {mayAlter && (
          <button type="button" class="primary" onClick={() => setIsAdding(true)}>
            {add}
          </button>
        )}
      </div>
      {data?.warning !== undefined && (
        <p class="note warn">
          <Prose text={data.warning} />.
        </p>
      )}
      <Table
        key={search}
        label={add}
        columns={mayAlter ? [...columns, remove] : columns}
        rows={rows}
        keyOf={keyOf}
        empty={search === '' ? empty : 'Nothing matches.'}
      />
      {isAdding && dialog({ onClose: () => setIsAdding(false) })}
      {removed !== null && (
        <Dialog
          title="Remove this entry?"
          action="Remove"
          isDangerous
          onClose={() => setRemoved(null)}
          onConfirm={() => onRemove(removed)}
        >
          <p>
            <Name text={keyOf(removed)} />
          </p>
          {kind === 'users' && (
            <p>
              The user's connections, sessions and delegation tokens end. Its ACLs remain, and apply to a new user of this name.
            </p>
          )}
        </Dialog>
      )}
    </>
  );
}

function Acls() {
  return (
    <List<AclRow>
      kind="acls"
      columns={aclColumns}
      keyOf={(acl) => [acl.principal, acl.permission, acl.operation, acl.resourceType, resourceOf(acl), acl.host].join(' ')}
      onRemove={(body) => call(['acls'], { method: 'DELETE', body })}
      add="Add an ACL"
      empty="There are no ACLs, so allow.everyone.if.no.acl.found determines access."
      dialog={(props) => <AclDialog {...props} />}
    />
  );
}

function resourceOf({ resourceName, patternType }: AclRow): string {
  return aclResourceName(resourceName, patternType === 'prefixed');
}

const aclColumns: readonly Column<AclRow>[] = [
  { id: 'principal', title: 'Principal', cell: ({ principal }) => <Name text={principal} /> },
  {
    id: 'operation',
    title: 'Operation',
    cell: ({ permission, operation }) => (
      <>
        <Badge tone={permission === 'allow' ? 'good' : 'bad'}>{permission}</Badge> {visibleLine(operation)}
      </>
    ),
  },
  {
    id: 'resource',
    title: 'Resource',
    cell: (acl) => (
      <>
        <span class="quiet">{visibleLine(acl.resourceType)}</span> <Name text={resourceOf(acl)} />
      </>
    ),
  },
  { id: 'host', title: 'Host', isMinor: true, cell: ({ host }) => (host === '*' ? 'any' : visibleLine(host)) },
];

function Users() {
  return (
    <List<UserRow>
      kind="users"
      columns={[
        { id: 'name', title: 'User', cell: ({ name }) => <Name text={name} /> },
        { id: 'mechanisms', title: 'SCRAM mechanisms', isMinor: true, cell: ({ mechanisms }) => mechanisms.join(', ') },
      ]}
      keyOf={({ name }) => name}
      onRemove={removeUser}
      actionsOf={({ name }) => <ChangePassword user={name} look="small" />}
      add="Add a user"
      empty="There are no SCRAM users."
      dialog={(props) => <UserDialog {...props} />}
    />
  );
}

async function removeUser({ name }: UserRow): Promise<void> {
  const { remainingAcls: acls } = await call<DeletedUser>(['users'], { method: 'DELETE', body: { name } });
  if (acls !== null && acls > 0)
    announce(`User ${name} was removed. The ACLs tab still lists its ${plural(acls, 'ACL')}.`, 'warn');
}

function entityText(entity: QuotaRow['entity']): string {
  return Object.entries(entity)
    .map(([type, name]) => `${type} ${name ?? '(default)'}`)
    .join(', ');
}

function quotaText(key: string, value: number): string {
  return quotaTypes.find((type) => type.key === key)?.show(value) ?? String(value);
}

function Quotas() {
  return (
    <List<QuotaRow>
      kind="quotas"
      columns={[
        { id: 'entity', title: 'Entity', cell: ({ entity }) => <Name text={entityText(entity)} /> },
        {
          id: 'quotas',
          title: 'Quota values',
          cell: ({ quotas }) => (
            <ul class="plain">
              {Object.entries(quotas).map(([key, value]) => (
                <li key={key}>
                  <span class="quiet">{key}</span> {quotaText(key, value)}
                </li>
              ))}
            </ul>
          ),
        },
      ]}
      keyOf={({ entity }) => entityText(entity)}
      onRemove={({ entity, quotas }) => call(['quotas'], { method: 'DELETE', body: { entity, quotas } })}
      add="Set a quota"
      empty="No quotas are configured."
      dialog={(props) => <QuotaDialog {...props} />}
    />
  );
}
