/**
 * Admin functions for SCRAM credentials. Passwords are salted and hashed before they are sent.
 */
import type { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { apis, ErrorCode, userImportOutcomes, type ImportUsersRequest } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import { saltedPassword, type ScramMechanism } from '../security/scram.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

/** The mechanism codes of the Kafka protocol. */
const mechanisms = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 } as const satisfies Record<ScramMechanism, number>;

export type ScramMechanismName = keyof typeof mechanisms;
export const scramMechanismNames = Object.keys(mechanisms) as readonly ScramMechanismName[];

export interface User {
  readonly name: string;
  /** The iteration count for each mechanism that the user has a credential for. */
  readonly mechanisms: Partial<Readonly<Record<ScramMechanismName, number>>>;
}

export interface NewPassword {
  readonly password: string;
  readonly mechanisms: readonly ScramMechanismName[];
  /** Rounds of hashing: 4,096 to 16,384. */
  readonly iterations: number;
}

/** A user's stored SCRAM credentials: salts and keys, from which the password cannot be derived. */
export type StoredUser = ImportUsersRequest['users'][number];

export interface ImportedUser extends Outcome {
  readonly mechanisms: readonly ScramMechanismName[];
  readonly outcome: keyof typeof userImportOutcomes;
}

export interface ImportOptions {
  /** Whether imported credentials replace those of existing users. Default false. */
  readonly replaces?: boolean;
  readonly validateOnly?: boolean;
}

/** Limits the size of a request, because its metadata records must fit in one Raft entry. */
const maxUsersInRequest = 200;

/** Lists all users, or those of `names` that exist. */
export async function listUsers(cluster: Cluster, names?: readonly string[]): Promise<User[]> {
  const users = names === undefined ? null : [...new Set(names)].map((name) => ({ name }));
  return cluster.retrying(
    async () => {
      const { errorCode, errorMessage, results } = await cluster.callAny(apis.describeUserScramCredentials, { users });
      expectSuccess(errorCode, errorMessage);
      return results.flatMap((result): User[] => {
        if (result.errorCode === ErrorCode.RESOURCE_NOT_FOUND) return [];
        expectSuccess(result.errorCode, result.errorMessage);
        return [{ name: result.user, mechanisms: mechanismsOf(result.credentialInfos) }];
      });
    },
    { what: 'list users' },
  );
}

/** Creates the user or changes its password. Kafka allows one mechanism per user in a request, so this sends one request each. */
export function setPassword(cluster: Cluster, name: string, given: NewPassword): Promise<void> {
  return upsertCredentials(cluster, name, given, { isNew: false });
}

/** Throws DUPLICATE_RESOURCE if the user exists. Jackdaw's controller checks that atomically, which Apache Kafka cannot. */
export async function createUser(cluster: Cluster, name: string, given: NewPassword): Promise<void> {
  if ((await listUsers(cluster, [name])).length > 0)
    throw new KafkaError(ErrorCode.DUPLICATE_RESOURCE, `user "${name}" already exists`);
  await upsertCredentials(cluster, name, given, { isNew: true });
}

/** Returns why the name of a new user is almost certainly a mistake, or null. Brokers accept any name, as Kafka does. */
export function checkNewUserName(name: string): { readonly problem: string; readonly remedy: string } | null {
  if (name !== name.trim())
    return { problem: `the name ${JSON.stringify(name)} begins or ends with a space`, remedy: 'remove the space' };
  if (!name.startsWith('User:')) return null;
  return { problem: `"${name}" would become User:${name} in ACLs`, remedy: `omit the User: prefix: ${name.slice(5)}` };
}

async function upsertCredentials(
  cluster: Cluster,
  name: string,
  given: NewPassword,
  { isNew }: { isNew: boolean },
): Promise<void> {
  for (const [index, mechanism] of given.mechanisms.entries()) {
    const { password, iterations } = given;
    const salt = randomBytes(24);
    const salted = await saltedPassword(mechanism, password, { salt, iterations });
    const upsertion = { name, mechanism: mechanisms[mechanism], iterations, salt, saltedPassword: salted };
    const outcomes = await alter(cluster, { deletions: [], upsertions: [upsertion], createsUsers: isNew && index === 0 });
    for (const { error } of outcomes) if (error !== undefined) throw error;
  }
}

/** Deletes the listed credentials. When a user's last one is gone, Jackdaw ends its connections and delegation tokens. */
export async function deleteUser(cluster: Cluster, { name, mechanisms: known }: User): Promise<Outcome> {
  // Each mechanism takes a request. The flag lets a broker reject the first one, instead of leaving the user half deleted.
  const deletesWholeUsers = scramMechanismNames.every((mechanism) => mechanism in known);
  let outcome = outcomeOf(name, ErrorCode.RESOURCE_NOT_FOUND, `user ${name} does not exist`);
  for (const mechanism of Object.keys(known) as ScramMechanismName[]) {
    const deletion = { name, mechanism: mechanisms[mechanism] };
    [outcome = outcome] = await alter(cluster, { deletions: [deletion], upsertions: [], deletesWholeUsers });
    if (outcome.error !== undefined) return outcome;
  }
  return outcome;
}

/** Imports the stored credentials of another cluster. Jackdaw only. */
export async function importUsers(
  cluster: Cluster,
  users: readonly StoredUser[],
  { replaces = false, validateOnly = false }: ImportOptions = {},
): Promise<ImportedUser[]> {
  const outcomes = Object.keys(userImportOutcomes) as ImportedUser['outcome'][];
  const imported: ImportedUser[] = [];
  for (let start = 0; start < users.length; start += maxUsersInRequest) {
    const some = users.slice(start, start + maxUsersInRequest);
    const { results } = await cluster.retrying(
      async () => {
        const body = await cluster.callAny(apis.importUsers, { users: some, replaces, validateOnly });
        expectSuccess(body.errorCode, body.errorMessage);
        return body;
      },
      { what: 'import users' },
    );
    for (const [i, { name, outcome, errorCode, errorMessage }] of results.entries()) {
      imported.push({
        ...outcomeOf(name, errorCode, errorMessage),
        mechanisms: Object.keys(mechanismsOf(some[i]?.credentials ?? [])) as ScramMechanismName[],
        outcome: outcomes.find((one) => userImportOutcomes[one] === outcome) ?? 'refused',
      });
    }
  }
  return imported;
}

interface Alteration {
  readonly deletesWholeUsers?: boolean;
  readonly createsUsers?: boolean;
  readonly deletions: { readonly name: string; readonly mechanism: number }[];
  readonly upsertions: {
    readonly name: string;
    readonly mechanism: number;
    readonly iterations: number;
    readonly salt: Buffer;
    readonly saltedPassword: Buffer;
  }[];
}

function alter(cluster: Cluster, alteration: Alteration): Promise<Outcome[]> {
  return cluster.retrying(
    async () => {
      const { results } = await cluster.callAny(apis.alterUserScramCredentials, alteration);
      expectNoRetriable(results);
      if (results.length === 0) throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR);
      return results.map(({ user, errorCode, errorMessage }) => outcomeOf(user, errorCode, errorMessage));
    },
    { what: 'alter users' },
  );
}

function mechanismsOf(infos: readonly { readonly mechanism: number; readonly iterations: number }[]): User['mechanisms'] {
  const known = infos.flatMap(({ mechanism, iterations }) => {
    const name = scramMechanismNames.find((one) => mechanisms[one] === mechanism);
    return name === undefined ? [] : [[name, iterations] as const];
  });
  return Object.fromEntries(known);
}
