/**
 * Options and checks shared by the `jackdaw user` commands: SCRAM mechanisms, iteration counts and user lookup.
 */
import { listUsers, scramMechanismNames, type Cluster, type ScramMechanismName, type User } from '@jackdaw/client';
import type { Argv } from 'yargs';
import { CommandError, UsageError } from '../failure.ts';
import { integer, repeated } from '../input/options.ts';
import { nearestName } from '../input/suggest.ts';

export interface MechanismArgs {
  readonly mechanism: string[] | undefined;
  readonly iterations: number | undefined;
}

/**
 * The minimum that RFC 7677 allows, and the default of Kafka's tools. The client, not the broker, pays for the iterations at
 * each login.
 */
export const defaultIterations = 4_096;
export const maxIterations = 16_384;

export function withMechanisms<T>(yargs: Argv<T>): Argv<T & MechanismArgs> {
  return yargs.option('mechanism', repeated(`One of ${scramMechanismNames.join(', ')}`)).option(
    'iterations',
    integer('iterations', 'SCRAM iteration count; higher values slow down password guessing', {
      min: defaultIterations,
      max: maxIterations,
    }),
  );
}

export function mechanismsOf(given: readonly string[] | undefined): ScramMechanismName[] | null {
  if (given === undefined) return null;
  return given
    .flatMap((one) => one.split(','))
    .map((one) => {
      const found = scramMechanismNames.find((name) => name === one.toUpperCase());
      if (found !== undefined) return found;
      throw new UsageError(`--mechanism: unknown mechanism "${one}"`, `one of ${scramMechanismNames.join(', ')}`);
    });
}

export async function expectUser(cluster: Cluster, name: string): Promise<User> {
  const [user] = await listUsers(cluster, [name]);
  if (user !== undefined) return user;
  const nearest = nearestName(
    name,
    (await listUsers(cluster)).map((one) => one.name),
  );
  const hint = nearest === undefined ? 'see `jackdaw user list`' : `did you mean ${nearest}?`;
  throw new CommandError('RESOURCE_NOT_FOUND', `user "${name}" does not exist`, { hint });
}
