/**
 * Extracts the current SCRAM users from a Kafka cluster's metadata files. No Kafka API exposes their keys.
 */
import type { StoredUser } from '@jackdaw/client';
import { decodeWhole, removeUserScramCredentialRecord, userScramCredentialRecord, type MessageSchema } from '@jackdaw/protocol';
import { CommandError } from '../failure.ts';
import { readKafkaMetadata, type KafkaRecord, type MetadataRead } from './kafka-metadata.ts';

type Credential = StoredUser['credentials'][number];

interface Change {
  readonly name: string;
  readonly mechanism: number;
  /** Null if the credential is removed. */
  readonly credential: Credential | null;
}

/** The record types that delimit a metadata transaction, whose records apply atomically (KIP-868). */
const transactionRecords = { begin: 23, end: 24, abort: 25 } as const;

/** Returns the users sorted by name. Throws CommandError if the files cannot be read. */
export function readKafkaUsers(paths: readonly string[]): MetadataRead & { readonly users: StoredUser[] } {
  const users = new Map<string, Map<number, Credential>>();
  const apply = ({ name, mechanism, credential }: Change): void => {
    const credentials = users.get(name) ?? new Map<number, Credential>();
    if (credential === null) credentials.delete(mechanism);
    else credentials.set(mechanism, credential);
    if (credentials.size === 0) users.delete(name);
    else users.set(name, credentials);
  };
  let pending: Change[] | null = null;
  const read = readKafkaMetadata(paths, (record) => {
    if (record.type === transactionRecords.begin) pending = [];
    else if (record.type === transactionRecords.end || record.type === transactionRecords.abort) {
      if (record.type === transactionRecords.end) for (const change of pending ?? []) apply(change);
      pending = null;
    } else {
      const change = changeOf(record);
      if (change === null) return;
      if (pending === null) apply(change);
      else pending.push(change);
    }
  });
  const listed = Array.from(users, ([name, credentials]) => ({
    name,
    credentials: [...credentials.values()].sort((a, b) => a.mechanism - b.mechanism),
  }));
  return { ...read, users: listed.sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

function changeOf(record: KafkaRecord): Change | null {
  if (record.type === userScramCredentialRecord.key) {
    const { name, ...credential } = decoded(userScramCredentialRecord, record);
    return { name, mechanism: credential.mechanism, credential };
  }
  if (record.type !== removeUserScramCredentialRecord.key) return null;
  return { ...decoded(removeUserScramCredentialRecord, record), credential: null };
}

function decoded<B, D>(schema: MessageSchema<B, D>, { version, reader }: KafkaRecord): B {
  const [, newest] = schema.versions;
  if (version <= newest) return decodeWhole(schema, version, reader);
  throw new CommandError(
    'UNSUPPORTED',
    `a ${schema.name} has version ${version}, but this command supports versions up to ${newest}`,
    {
      hint: 'upgrade Jackdaw, or recreate the users with `jackdaw user create NAME`',
    },
  );
}
