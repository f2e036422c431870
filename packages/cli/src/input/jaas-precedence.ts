/**
 * A credential can be an option of `sasl.jaas.config` or a property of its own. If two sources of client properties give it in
 * different forms, this module lets the later source win.
 */
import { formatLoginModule, JaasError, parseJaasLine, type LoginModule } from '@jackdaw/client/security';

const jaasName = 'sasl.jaas.config';

/** The properties that make an OAuth client authenticate with a signed assertion instead of its secret. */
export const assertionNames: readonly string[] = ['sasl.oauthbearer.assertion.file', 'sasl.oauthbearer.assertion.claim.iss'];

/** Maps a JAAS option to the properties that serve the same purpose. */
const equivalents: ReadonlyMap<string, readonly string[]> = new Map([
  ['username', ['sasl.username']],
  ['password', ['sasl.password']],
  ['tokenauth', ['sasl.username']],
  ['clientId', ['sasl.oauthbearer.client.credentials.client.id']],
  ['clientSecret', ['sasl.oauthbearer.client.credentials.client.secret', ...assertionNames]],
  ['scope', ['sasl.oauthbearer.scope']],
]);

/** Removes the JAAS options and the properties that a later source overrides. */
export function applyJaasPrecedence(properties: Map<string, string>, sourceIndexOf: (name: string) => number): void {
  const login = loginIn(properties);
  if (login === null) return;
  const jaasIndex = sourceIndexOf(jaasName);
  const options = new Map(login.options);
  for (const option of login.options.keys()) {
    for (const name of equivalents.get(option) ?? []) {
      if (sourceIndexOf(name) > jaasIndex) options.delete(option);
      else if (sourceIndexOf(name) < jaasIndex) properties.delete(name);
    }
  }
  if (options.size < login.options.size) properties.set(jaasName, formatLoginModule({ name: login.name, options }));
}

/** A syntax error is reported later, and only if the connection uses SASL. */
function loginIn(properties: ReadonlyMap<string, string>): LoginModule | null {
  try {
    return parseJaasLine(properties.get(jaasName) ?? '');
  } catch (error) {
    if (error instanceof JaasError) return null;
    throw error;
  }
}
