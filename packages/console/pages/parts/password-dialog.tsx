// The dialog for changing the password of a SCRAM user, who may be the current user.
import { useState } from 'preact/hooks';
import type { PasswordChange } from '../../src/contract.ts';
import { visibleLine } from '../format.ts';
import { call } from '../state/api.ts';
import { loadSession, session } from '../state/session.ts';
import { Dialog } from './dialog.tsx';
import { Field } from './fields.tsx';

export function ChangePassword({ user, look }: { user: string; look: 'link' | 'small' }) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <>
      <button type="button" class={look} onClick={() => setIsOpen(true)}>
        Change password
      </button>
      {isOpen && <PasswordDialog user={user} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function PasswordDialog({ user, onClose }: { user: string; onClose: () => void }) {
  const [password, setPassword] = useState('');
  const [repeated, setRepeated] = useState('');
  const isOwn = session.value?.principal === `User:${user}`;
  const body: PasswordChange = { name: user, password };
  return (
    <Dialog
      title={`Change the password of ${visibleLine(user)}`}
      action="Change"
      isReady={password !== '' && repeated === password}
      onClose={onClose}
      onConfirm={async () => {
        await call(['users', 'password'], { method: 'POST', body });
        if (isOwn) await loadSession();
      }}
    >
      <Field label="New password" type="password" value={password} onText={setPassword} autoComplete="new-password" />
      <Field
        label="Repeat the password"
        type="password"
        value={repeated}
        onText={setRepeated}
        autoComplete="new-password"
        hint={password.startsWith(repeated) ? '' : 'The passwords differ.'}
      />
      <p class="quiet">
        {isOwn ? 'You' : 'The user'} will be logged out of the console. Kafka clients need the new password when they reconnect.
      </p>
    </Dialog>
  );
}
