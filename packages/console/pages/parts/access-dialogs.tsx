// Dialogs for creating an ACL, a user and a quota.
import { useState } from 'preact/hooks';
import { aclPrincipalOf, parseAclResourceName, quotaTypes } from '@jackdaw/base/notation';
import type { AclRow, NewUser, QuotaRow, SavedUser } from '../../src/contract.ts';
import { announce } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { Dialog } from './dialog.tsx';
import { Field, Select, type Choice } from './fields.tsx';

interface FormProps {
  readonly onClose: () => void;
}

function choices(...values: readonly string[]): readonly Choice[] {
  return values.map((value) => ({ value, text: value }));
}

const operations = choices(
  'all',
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
);

export function AclDialog({ onClose }: FormProps) {
  const [row, setRow] = useDraft<Omit<AclRow, 'patternType'>>('access.row', {
    principal: 'User:',
    host: '*',
    operation: 'read',
    permission: 'allow',
    resourceType: 'topic',
    resourceName: '',
  });
  const set = (name: keyof typeof row) => (value: string) => setRow({ ...row, [name]: value });
  const principal = aclPrincipalOf(row.principal.trim());
  const { name: resourceName, isPrefix } = parseAclResourceName(row.resourceName.trim());
  const body: AclRow = { ...row, principal, host: row.host.trim(), resourceName, patternType: isPrefix ? 'prefixed' : 'literal' };
  return (
    <Dialog
      title="Add an ACL"
      action="Add"
      isReady={resourceName !== '' && /^\w+:./.test(principal)}
      onClose={onClose}
      onConfirm={() => call(['acls'], { method: 'POST', body })}
    >
      <Field
        label="Principal"
        value={row.principal}
        onText={set('principal')}
        hint="User:anna, Group:sales, or User:* for all users"
      />
      <div class="pair">
        <Select label="Permission" value={row.permission} choices={choices('allow', 'deny')} onText={set('permission')} />
        <Select label="Operation" value={row.operation} choices={operations} onText={set('operation')} />
      </div>
      <div class="pair">
        <Select
          label="Resource type"
          value={row.resourceType}
          choices={choices('topic', 'group', 'cluster', 'transactional-id', 'delegation-token', 'user')}
          onText={(kind) => setRow({ ...row, resourceType: kind, resourceName: kind === 'cluster' ? 'kafka-cluster' : '' })}
        />
        <Field
          label="Name"
          value={row.resourceName}
          onText={set('resourceName')}
          hint="orders, orders-* for a prefix, or * for all"
        />
      </div>
      <Field label="Host address" value={row.host} onText={set('host')} hint="* matches all hosts" />
    </Dialog>
  );
}

export function UserDialog({ onClose }: FormProps) {
  const [name, setName] = useDraft('access.name', '');
  const [password, setPassword] = useState('');
  async function add(): Promise<void> {
    const body: NewUser = { name, password, isNew: true };
    const { warning } = await call<SavedUser>(['users'], { method: 'POST', body });
    if (warning !== undefined) announce(`User ${name} was added. Warning: ${warning}`, 'warn');
  }
  return (
    <Dialog title="Add a user" action="Save" isReady={name !== '' && password !== ''} onClose={onClose} onConfirm={add}>
      <Field label="Name" value={name} onText={setName} />
      <Field label="Password" type="password" value={password} onText={setPassword} autoComplete="new-password" />
    </Dialog>
  );
}

const quotaTitles: Readonly<Record<string, string>> = {
  producer_byte_rate: 'Produce rate (bytes/s)',
  consumer_byte_rate: 'Consume rate (bytes/s)',
  request_percentage: 'Request time (%)',
  controller_mutation_rate: 'Partition mutations per second',
  connection_creation_rate: 'New connections per second',
};

export function QuotaDialog({ onClose }: FormProps) {
  const [type, setType] = useDraft('access.type', 'user');
  const [name, setName] = useDraft('access.name', '');
  const [kind, setKind] = useDraft('access.kind', 'producer_byte_rate');
  const [limit, setLimit] = useDraft('access.limit', '');
  const offered = quotaTypes.filter(({ isForIp }) => isForIp === (type === 'ip'));
  const quota = offered.find(({ key }) => key === kind) ?? offered[0];
  if (quota === undefined) return null;
  const save = async (): Promise<void> => {
    const value = quota.parse(limit.trim());
    if (value === null) throw new Error(`"${limit}" is not ${quota.expected}; for example ${quota.example}`);
    const body: QuotaRow = { entity: { [type]: name === '' ? null : name }, quotas: { [quota.key]: value } };
    await call(['quotas'], { method: 'POST', body });
  };
  return (
    <Dialog title="Set a quota" action="Save" isReady={limit !== ''} onClose={onClose} onConfirm={save}>
      <div class="pair">
        <Select label="Entity type" value={type} choices={choices('user', 'client-id', 'ip')} onText={setType} />
        <Field label="Name" value={name} onText={setName} placeholder="default entity" />
      </div>
      <div class="pair">
        <Select
          label="Quota"
          value={quota.key}
          choices={offered.map(({ key }) => ({ value: key, text: quotaTitles[key] ?? key }))}
          onText={setKind}
        />
        <Field label="Quota value" value={limit} onText={setLimit} placeholder={`such as ${quota.example}`} />
      </div>
    </Dialog>
  );
}
