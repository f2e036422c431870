// The login page, shown if the cluster requires authentication.
import { useState } from 'preact/hooks';
import type { SignOnError } from '../../src/contract.ts';
import { Field } from '../parts/fields.tsx';
import { Form } from '../parts/form.tsx';
import { Problem } from '../parts/texts.tsx';
import { useAction } from '../state/action.ts';
import { changeQuery, route } from '../state/route.ts';
import { logIn, logoutProblem, session, signOn } from '../state/session.ts';

// The URL carries only a code, so that a link cannot put its own text on the login page.
const signOnErrors: ReadonlyMap<string | undefined, string> = new Map<SignOnError, string>([
  ['expired', 'The login has expired, or was started in another browser. Try again.'],
  ['unreachable', "The identity provider is unreachable. The broker's log has the reason."],
  ['denied', "The identity provider denied the login. The broker's log has the reason."],
  ['rejected', "The broker rejected the identity provider's token. The broker's log has the reason."],
]);

export function Login() {
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const action = useAction({ title: 'Log in' });
  const isReady = user !== '' && password !== '';
  const hasSingleSignOn = session.value?.hasSingleSignOn === true;
  async function submit(): Promise<void> {
    changeQuery({ loginError: null });
    await logIn({ user, password }).finally(() => setPassword(''));
  }
  return (
    <main class="login">
      <Form class="panel" action={action} isReady={isReady} onSubmit={submit}>
        <h1>
          <img src="favicon.svg" alt="" width="32" height="32" /> Jackdaw
        </h1>
        {logoutProblem.value !== null && <Problem text={logoutProblem.value} />}
        {hasSingleSignOn && <SingleSignOn />}
        <p class="quiet">{hasSingleSignOn ? 'Or use' : 'Log in with'} your Kafka username and password.</p>
        <Field label="User" value={user} onText={setUser} autoComplete="username" />
        <Field label="Password" type="password" value={password} onText={setPassword} autoComplete="current-password" />
        {action.error !== null && <Problem text={action.error} />}
        <button type="submit" class={hasSingleSignOn ? '' : 'primary'} disabled={action.isBusy || !isReady}>
          Log in
        </button>
      </Form>
    </main>
  );
}

function SingleSignOn() {
  const { run, isBusy, error } = useAction({ title: 'Log in' });
  const problem = error ?? signOnErrors.get(route.value.query.get('loginError'));
  const begin = (): void => {
    changeQuery({ loginError: null });
    run(() => signOn(location.hash));
  };
  return (
    <>
      <button type="button" class="primary" disabled={isBusy} onClick={begin}>
        Log in with single sign-on
      </button>
      {problem !== undefined && <Problem text={problem} />}
    </>
  );
}
