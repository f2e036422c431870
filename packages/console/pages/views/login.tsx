// The login page, shown if the cluster requires authentication.
import { useState } from 'preact/hooks';
import { useAction } from '../parts/dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { Problem } from '../parts/texts.tsx';
import { logIn } from '../state/session.ts';

export function Login() {
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const { run, isBusy, error } = useAction();
  return (
    <main class="login">
      <form
        class="panel"
        onSubmit={(event) => {
          event.preventDefault();
          void run(() => logIn({ user, password })).then(() => setPassword(''));
        }}
      >
        <h1>
          <img src="favicon.svg" alt="" width="32" height="32" /> Jackdaw
        </h1>
        <p class="quiet">Log in with your Kafka username and password.</p>
        <Field label="User" value={user} onText={setUser} autoComplete="username" />
        <Field label="Password" type="password" value={password} onText={setPassword} autoComplete="current-password" />
        {error !== null && <Problem text={error} />}
        <button type="submit" class="primary" disabled={isBusy || user === '' || password === ''}>
          Log in
        </button>
      </form>
    </main>
  );
}
