/**
 * Parses quota command-line arguments: the entity and the limits. Accepts both short names and Kafka's config keys.
 */
import { quotaTypes, type QuotaType } from '@jackdaw/base/notation';
import type { QuotaEntity } from '@jackdaw/client';
import type { Argv } from 'yargs';
import { UsageError } from '../failure.ts';
import { text } from '../input/options.ts';
import { nearestName } from '../input/suggest.ts';

export function parseQuotaValue({ word, parse, expected, example }: QuotaType, given: string): number {
  const value = parse(given);
  if (value === null) throw new UsageError(`${word}: "${given}" is not ${expected}`, `for example ${word}=${example}`);
  return value;
}

export interface EntityArgs {
  readonly user: string | undefined;
  readonly 'client-id': string | undefined;
  readonly ip: string | undefined;
  readonly 'user-defaults': boolean;
  readonly 'client-defaults': boolean;
  readonly 'ip-defaults': boolean;
}

export function withEntity<T>(yargs: Argv<T>): Argv<T & EntityArgs> {
  const forAll = (who: string) => ({
    type: 'boolean' as const,
    default: false,
    describe: `The default for every ${who} that has no specific quota`,
  });
  return yargs
    .option('user', text('user', "The user; combine with --client-id for one of that user's clients"))
    .option('client-id', text('client-id', 'The client id'))
    .option('ip', text('ip', "The client's IP address"))
    .option('user-defaults', forAll('user'))
    .option('client-defaults', forAll('client'))
    .option('ip-defaults', forAll('address'));
}

export function entityOf(args: EntityArgs): QuotaEntity {
  const { user, 'client-id': client, ip } = args;
  const both = [
    [user, args['user-defaults'], 'user'],
    [client, args['client-defaults'], 'client'],
    [ip, args['ip-defaults'], 'ip'],
  ] as const;
  for (const [name, isDefault, word] of both) {
    if (name !== undefined && isDefault) throw new UsageError(`--${word}-defaults cannot be combined with a name`);
    if (name === '') throw new UsageError('the name is empty', `use --${word}-defaults to set the default quota`);
  }
  return {
    ...(user !== undefined || args['user-defaults'] ? { user: user?.replace(/^User:/, '') ?? null } : {}),
    ...(client !== undefined || args['client-defaults'] ? { 'client-id': client ?? null } : {}),
    ...(ip !== undefined || args['ip-defaults'] ? { ip: ip ?? null } : {}),
  };
}

export function expectEntity(args: EntityArgs): QuotaEntity {
  const entity = entityOf(args);
  if (Object.keys(entity).length === 0)
    throw new UsageError('whose quota?', 'specify --user, --client-id or --ip, or --user-defaults for the default user quota');
  if ('ip' in entity && Object.keys(entity).length > 1)
    throw new UsageError('--ip cannot be combined with a user or a client id');
  return entity;
}

/**
 * Throws unless the quota applies to the entity. The connection rate is the only quota for IP addresses, and applies only to
 * them.
 */
export function expectApplicableQuota(word: string, entity: QuotaEntity): void {
  const isIpQuota = parseQuotaType(word).isForIp;
  if (isIpQuota === 'ip' in entity) return;
  const hint = isIpQuota ? 'use --ip ADDRESS or --ip-defaults' : 'IP addresses support only the connections quota';
  throw new UsageError(`the ${word} quota does not apply to ${isIpQuota ? 'users and clients' : 'IP addresses'}`, hint);
}

export function parseQuotaType(given: string): QuotaType {
  const found = quotaTypes.find(({ word, key }) => word === given || key === given);
  if (found !== undefined) return found;
  const words = quotaTypes.map(({ word }) => word);
  const nearest = nearestName(given, words);
  throw new UsageError(
    `unknown quota "${given}"`,
    nearest === undefined ? `one of ${words.join(', ')}` : `did you mean ${nearest}?`,
  );
}
