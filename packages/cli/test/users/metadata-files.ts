/**
 * Writes snapshots and segments in the format of Kafka's controllers. test/peer/mirror covers files from a real Kafka cluster.
 */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import {
  encodeBatch,
  encodeBody,
  removeUserScramCredentialRecord,
  userScramCredentialRecord,
  type Codecs,
} from '@jackdaw/protocol';

const noCodecs = {} as Codecs;
const timestamp = Date.UTC(2026, 0, 2);

export function directoryFor(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-users-'));
  context.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Derives a SCRAM credential from a password (RFC 5802, section 3). */
export function credentialOf(password: string, mechanism = 2) {
  const [hash, length] = mechanism === 1 ? (['sha256', 32] as const) : (['sha512', 64] as const);
  const salt = Buffer.from(`salt-of-${password}`);
  const salted = pbkdf2Sync(password, salt, 4_096, length, hash);
  const keyOf = (name: string): Buffer => createHmac(hash, salted).update(name).digest();
  const storedKey = createHash(hash).update(keyOf('Client Key')).digest();
  return { mechanism, salt, storedKey, serverKey: keyOf('Server Key'), iterations: 4_096 };
}

export function record(type: number, body: Uint8Array = Uint8Array.of(0), version = 0): Buffer {
  return Buffer.concat([Uint8Array.of(1, type, version), body]);
}

export function user(name: string, credential: ReturnType<typeof credentialOf>): Buffer {
  return record(11, encodeBody(userScramCredentialRecord, 0, { name, ...credential }));
}

export function removal(name: string, mechanism = 2): Buffer {
  return record(22, encodeBody(removeUserScramCredentialRecord, 0, { name, mechanism }));
}

export function batch(baseOffset: number, values: readonly Uint8Array[]): Uint8Array {
  return encodeBatch({ baseOffset, records: values.map((value) => ({ key: null, value, timestamp })) }, noCodecs);
}

function control(baseOffset: number, type: number): Uint8Array {
  const records = [{ key: Uint8Array.of(0, 0, 0, type), value: Uint8Array.of(0, 0, 0), timestamp }];
  return encodeBatch({ baseOffset, isControl: true, records }, noCodecs);
}

export function snapshotBatches(values: readonly Uint8Array[]): Uint8Array[] {
  return [control(0, 3), batch(1, values), control(1 + values.length, 4)];
}

export function writeSnapshot(directory: string, endOffset: number, values: readonly Uint8Array[]): string {
  const file = join(directory, `${String(endOffset).padStart(20, '0')}-0000000001.checkpoint`);
  writeFileSync(file, Buffer.concat(snapshotBatches(values)));
  return file;
}

/** Writes a segment with a LeaderChange batch followed by one batch per record. */
export function writeSegment(directory: string, baseOffset: number, values: readonly Uint8Array[]): string {
  const file = join(directory, `${String(baseOffset).padStart(20, '0')}.log`);
  writeFileSync(file, Buffer.concat([control(baseOffset, 2), ...values.map((value, i) => batch(baseOffset + 1 + i, [value]))]));
  return file;
}
