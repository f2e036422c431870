/**
 * Bootstrap users, created with `server format --add-scram` in the syntax of Kafka's storage tool.
 *
 * Their credentials are stored as metadata records in a file next to the metadata log. The cluster's first active controller
 * appends them with its own initial records. After that, the file has no effect.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { decodeRecordBatch, encodeRecordBatch, scramIterations, scramMechanisms, type AccessRecord } from '@jackdaw/metadata';
import { readSmallFile, StorageError, type Fs } from '@jackdaw/log';
import { readTextFile, saltedPassword, secretIn } from '@jackdaw/client/security';
import { errorMessageOf } from '@jackdaw/base';
import { scramKeys } from './scram-keys.ts';
import type { ScramMechanism } from './credentials.ts';

export const firstUsersFile = 'first-users.records';

const keys: ReadonlySet<string> = new Set(['name', 'password', 'password-file', 'saltedpassword', 'salt', 'iterations']);

/** Builds the file's content from arguments such as `SCRAM-SHA-256=[name=alice,password=secret]`. Rejects if one is invalid. */
export async function firstUsers(texts: readonly string[]): Promise<Uint8Array> {
  const records: AccessRecord[] = [];
  for (const text of texts) records.push(await firstUserOf(text));
  return encodeRecordBatch(records);
}

/**
 * Returns no records if the file does not exist. Throws StorageError if it cannot be read, because the cluster would otherwise
 * start without its administrator.
 */
export function readFirstUsers(fs: Fs, directory: string): readonly AccessRecord[] {
  const path = join(directory, firstUsersFile);
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return [];
  try {
    return decodeRecordBatch(bytes).filter((record) => record.type === 'userScramCredential');
  } catch (error) {
    throw new StorageError('corrupt', path, `${path} cannot be read; run format again or remove the file`, error);
  }
}

async function firstUserOf(text: string): Promise<AccessRecord> {
  const [, mechanismName = '', inner = null] = /^([^=]*)=\[(.*)\]$/.exec(text.trim()) ?? [];
  if (inner === null) throw new RangeError('--add-scram: write SCRAM-SHA-256=[name=alice,password=…]');
  if (!Object.hasOwn(scramMechanisms, mechanismName))
    throw new RangeError(
      `--add-scram: unknown mechanism ${mechanismName}; supported mechanisms are ` + `${Object.keys(scramMechanisms).join(', ')}`,
    );
  const mechanism = mechanismName as ScramMechanism;
  const fields = fieldsOf(inner);
  const name = fields.get('name') ?? '';
  if (name === '') throw new RangeError('--add-scram: name is missing');
  const iterations = Number(fields.get('iterations') ?? scramIterations.min);
  const { min, max } = scramIterations;
  if (!Number.isInteger(iterations) || iterations < min || iterations > max)
    throw new RangeError(`--add-scram: iterations=${fields.get('iterations')} for ${name} is outside the range ${min}..${max}`);
  const salt = fields.has('salt') ? bytesOf(fields, 'salt') : randomBytes(24);
  const salted = await saltedOf(fields, (password) => saltedPassword(mechanism, password, { salt, iterations }));
  const number = scramMechanisms[mechanism];
  return { type: 'userScramCredential', name, mechanism: number, salt, iterations, ...scramKeys(number, salted) };
}

async function saltedOf(
  fields: ReadonlyMap<string, string>,
  derive: (password: string) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const given = ['password', 'password-file', 'saltedpassword'].filter((key) => fields.has(key));
  if (given.length !== 1)
    throw new RangeError('--add-scram: exactly one of password, password-file and saltedpassword is required');
  if (given[0] === 'saltedpassword') {
    if (!fields.has('salt')) throw new RangeError('--add-scram: saltedpassword requires salt');
    return bytesOf(fields, 'saltedpassword');
  }
  const file = fields.get('password-file');
  const password = file === undefined ? (fields.get('password') ?? '') : passwordIn(file);
  if (password === '') throw new RangeError('--add-scram: the password is empty');
  return derive(password);
}

function passwordIn(file: string): string {
  try {
    return secretIn(readTextFile(file));
  } catch (error) {
    throw new RangeError(`--add-scram: cannot read ${file} (${errorMessageOf(error)})`);
  }
}

/** Parses fields as Kafka's tool does: splits at commas and strips the quotes around a value. */
function fieldsOf(inner: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  for (const part of inner.split(',')) {
    const at = part.indexOf('=');
    const key = part.slice(0, Math.max(0, at)).trim();
    // The part may be a fragment of a password, so the error must not echo it.
    if (!keys.has(key))
      throw new RangeError(`--add-scram: unknown field in the brackets; valid fields are ${[...keys].join(', ')}`);
    fields.set(key, part.slice(at + 1).replace(/^"(.*)"$/, '$1'));
  }
  return fields;
}

function bytesOf(fields: ReadonlyMap<string, string>, key: string): Buffer {
  const text = fields.get(key) ?? '';
  const bytes = Buffer.from(text, 'base64');
  if (bytes.length === 0 || bytes.toString('base64').replace(/(?<!=)=+$/, '') !== text.replace(/(?<!=)=+$/, ''))
    throw new RangeError(`--add-scram: ${key} is not valid base64`);
  return bytes;
}
