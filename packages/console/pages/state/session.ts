/**
 * The current user and their permissions. Pages call `can` to hide actions that are not allowed.
 */
import { computed, signal } from '@preact/signals';
import type { Login, Session, SignOnRedirect } from '../../src/contract.ts';
import { ApiError, call, onLoginRequired } from './api.ts';

/** Null until the broker's first response. */
export const session = signal<Session | null>(null);

/** Identifies whose data the console holds. All data is dropped when this changes. Null until the user is known. */
export const viewer = computed(() => {
  const current = session.value;
  if (current === null || isLoginMissing()) return null;
  return JSON.stringify([current.clusterId, current.principal, current.rights.describeCluster]);
});

/** Counts logins and logouts, so that the response to an earlier request cannot undo one. */
let userChanges = 0;

export async function loadSession(): Promise<void> {
  const before = userChanges;
  const next = await call<Session>(['session']);
  if (before === userChanges && JSON.stringify(next) !== JSON.stringify(session.value)) updateSession(next);
}

export async function logIn(login: Login): Promise<void> {
  const next = await call<Session>(['session'], { method: 'POST', body: login, isHarmless: true });
  userChanges++;
  logoutProblem.value = null;
  session.value = next;
}

/** Sends the browser to the identity provider, which returns it to the given page. */
export async function signOn(page: string): Promise<void> {
  const { url } = await call<SignOnRedirect>(['session', 'oidc'], { method: 'POST', body: { page }, isHarmless: true });
  location.assign(url);
}

/** The login page's message: the session has ended without a logout, or a logout has ended it only in this browser. */
export const logoutProblem = signal<string | null>(null);

export async function logOut(): Promise<void> {
  let problem: string | null = null;
  try {
    await call(['session'], { method: 'DELETE' });
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'LOGOUT_INCOMPLETE') throw error;
    problem = error.message;
  }
  userChanges++;
  requireLogin();
  logoutProblem.value = problem;
  // The URL may hold a search, which the next user must not see.
  location.replace('#/');
  // A user with a client certificate is still known.
  await loadSession();
}

export function isLoginMissing(): boolean {
  return session.value !== null && session.value.isLoginRequired && session.value.principal === null;
}

/** Whether the user has the permission. In a read-only console, only the describe permissions apply. */
export function can(permission: keyof Session['rights']): boolean {
  const current = session.value;
  if (current === null || !current.rights[permission]) return false;
  return !current.isReadOnly || permission === 'describeCluster' || permission === 'describeConfigs';
}

/** Returns the user's permissions on a topic or group, or none if the console is read-only. */
export function usable<Right extends string>(rights: readonly Right[] | undefined): readonly Right[] {
  return session.value?.isReadOnly === false ? (rights ?? []) : [];
}

function requireLogin(): void {
  const current = session.value;
  if (current !== null) updateSession({ ...current, isLoginRequired: true, principal: null });
}

function updateSession(next: Session): void {
  const wasLoggedIn = session.value?.isLoginRequired === true && !isLoginMissing();
  session.value = next;
  if (wasLoggedIn && isLoginMissing()) logoutProblem.value = 'Your session has ended. Log in again.';
}

onLoginRequired.current = requireLogin;
