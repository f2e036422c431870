/**
 * Verifies a user name and password by playing the client's side of the same SASL exchanges that a Kafka listener uses.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { clientProof, isScramMechanism, saltedPassword, scramName, type ScramMechanism } from '@jackdaw/client/security';
import type { Principal } from './principal.ts';
import type { SaslExchange } from './sasl-exchange.ts';
import type { SaslMechanism } from './sasl-login.ts';

export interface PasswordLogin {
  readonly user: string;
  readonly password: string;
}

/** Returns null if no mechanism accepts the login. Every SCRAM mechanism is tried, even after one has succeeded. */
export async function principalOfPassword(
  mechanisms: ReadonlyMap<string, Pick<SaslMechanism, 'begin'>>,
  login: PasswordLogin,
): Promise<Principal | null> {
  let principal: Principal | null = null;
  for (const [name, mechanism] of mechanisms) {
    if (name === 'PLAIN') principal ??= await plain(mechanism.begin(), login);
    else if (isScramMechanism(name)) {
      const found = await scram(mechanism.begin(), name, login);
      principal ??= found;
    }
  }
  return principal;
}

async function plain(exchange: SaslExchange, { user, password }: PasswordLogin): Promise<Principal | null> {
  // PLAIN uses the zero byte as its field separator.
  if (user.includes('\0') || password.includes('\0')) return null;
  const step = await exchange.step(Buffer.from(`\0${user}\0${password}`));
  return step.kind === 'accepted' ? step.principal : null;
}

async function scram(exchange: SaslExchange, mechanism: ScramMechanism, login: PasswordLogin): Promise<Principal | null> {
  const firstBare = `n=${scramName(login.user)},r=${randomBytes(24).toString('base64url')}`;
  const challenge = await exchange.step(Buffer.from(`n,,${firstBare}`));
  if (challenge.kind !== 'challenge') return null;
  const serverFirst = Buffer.from(challenge.authBytes).toString();
  const fields = new Map(serverFirst.split(',').map((field) => [field.slice(0, 1), field.slice(2)]));
  const withoutProof = `c=biws,r=${fields.get('r') ?? ''}`;
  const salt = Buffer.from(fields.get('s') ?? '', 'base64');
  const salted = await saltedPassword(mechanism, login.password, { salt, iterations: Number(fields.get('i')) });
  const proof = clientProof(mechanism, salted, `${firstBare},${serverFirst},${withoutProof}`).toString('base64');
  const last = await exchange.step(Buffer.from(`${withoutProof},p=${proof}`));
  return last.kind === 'accepted' ? last.principal : null;
}
