// Dialogs for creating an ACL, a user and a quota.
import { useState } from 'preact/hooks';
import type { AclRow, NewUser, QuotaRow } from '../../src/contract.ts';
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
  const [row, setRow] = useDraft<AclRow>('access.row', {
    principal: 'User:',
    host: '*',
    operation: 'read',
    permission: 'allow',
    resourceType: 'topic',
    resourceName: '',
    patternType: 'literal',
  });
  const set = (name: keyof AclRow) => (value: string) => setRow({ ...row, [name]: value });
  return (
    <Dialog
      title="Add an ACL"
      action="Add"
      isReady={row.resourceName !== '' && /^\w+:./.test(row.principal)}
      onClose={onClose}
      onConfirm={() => call(['acls'], { method: 'POST', body: row })}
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
        <Select
          label="Pattern type"
          value={row.patternType}
          choices={[
            { value: 'literal', text: 'literal' },
            { value: 'prefixed', text: 'prefixed' },
          ]}
          onText={set('patternType')}
        />
      </div>
      <Field label="Name" value={row.resourceName} onText={set('resourceName')} hint="* matches all resources" />
      <Field label="Host address" value={row.host} onText={set('host')} hint="* matches all hosts" />
    </Dialog>
  );
}

export function UserDialog({ onClose }: FormProps) {
  const [name, setName] = useDraft('access.name', '');
  const [password, setPassword] = useState('');
  const [mechanism, setMechanism] = useDraft('access.mechanism', 'SCRAM-SHA-512');
  const body: NewUser = { name, password, mechanism };
  return (
    <Dialog
      title="Add a user"
      action="Save"
      isReady={name !== '' && password !== ''}
      onClose={onClose}
      onConfirm={() => call(['users'], { method: 'POST', body })}
    >
      <Field
        label="Name"
        value={name}
        onText={setName}
        hint="For an existing user, this sets only the selected mechanism. Use Change password to replace all."
      />
      <Field label="Password" type="password" value={password} onText={setPassword} autoComplete="new-password" />
      <Select label="Mechanism" value={mechanism} choices={choices('SCRAM-SHA-512', 'SCRAM-SHA-256')} onText={setMechanism} />
    </Dialog>
  );
}

const quotaKinds = [
  { value: 'producer_byte_rate', text: 'Produce rate (bytes/s)' },
  { value: 'consumer_byte_rate', text: 'Consume rate (bytes/s)' },
  { value: 'request_percentage', text: 'Request time (%)' },
  { value: 'controller_mutation_rate', text: 'Partition mutations per second' },
];

export function QuotaDialog({ onClose }: FormProps) {
  const [type, setType] = useDraft('access.type', 'user');
  const [name, setName] = useDraft('access.name', '');
  const [kind, setKind] = useDraft('access.kind', 'producer_byte_rate');
  const [limit, setLimit] = useDraft('access.limit', '');
  const body: QuotaRow = { entity: { [type]: name === '' ? null : name }, quotas: { [kind]: Number(limit) } };
  return (
    <Dialog
      title="Set a quota"
      action="Save"
      isReady={limit !== '' && Number(limit) > 0}
      onClose={onClose}
      onConfirm={() => call(['quotas'], { method: 'POST', body })}
    >
      <div class="pair">
        <Select label="Entity type" value={type} choices={choices('user', 'client-id', 'ip')} onText={setType} />
        <Field label="Name" value={name} onText={setName} placeholder="default entity" />
      </div>
      <div class="pair">
        <Select label="Quota" value={kind} choices={quotaKinds} onText={setKind} />
        <Field label="Quota value" value={limit} onText={setLimit} inputMode="decimal" />
      </div>
    </Dialog>
  );
}
