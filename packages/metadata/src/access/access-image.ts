/**
 * The security metadata at one applied Raft index: ACLs, SCRAM users, delegation tokens and quotas. It is part of
 * `MetadataImage` and changes only through replay.
 */

import { assert, unreachable } from '@jackdaw/base';
import { aclKey, type AclBinding, type AclEntry } from './acl.ts';
import type {
  AccessRecord,
  ClientQuotaRecord,
  DelegationToken,
  DelegationTokenRecord,
  QuotaEntityPart,
  RemoveUserScramCredentialRecord,
  ScramCredential,
  UserScramCredentialRecord,
} from './access-records.ts';

/** The quotas of one entity, by quota key. Never empty. */
export interface EntityQuotas {
  readonly entity: readonly QuotaEntityPart[];
  readonly values: ReadonlyMap<string, number>;
}

/** The changes made by a sequence of records. Each map holds the new value, or null for a deletion. */
export class AccessDelta {
  readonly acls = new Map<string, AclEntry | null>();
  /** The deleted ACLs. */
  readonly removedAcls: AclEntry[] = [];
  /** Names of users whose credentials have changed. */
  readonly users = new Set<string>();
  readonly tokens = new Map<string, DelegationToken | null>();
  /** Keyed by {@link quotaEntityKey}. */
  readonly quotas = new Map<string, EntityQuotas | null>();

  isEmpty(): boolean {
    return this.acls.size === 0 && this.users.size === 0 && this.tokens.size === 0 && this.quotas.size === 0;
  }
}

/** Returns a key for a quota entity that does not depend on the order of its parts. */
export function quotaEntityKey(entity: readonly QuotaEntityPart[]): string {
  const parts = entity.map(({ entityType, entityName }) => [entityType, entityName]);
  return JSON.stringify(parts.toSorted(([a], [b]) => ((a ?? '') < (b ?? '') ? -1 : 1)));
}

export class AccessImage {
  readonly #acls = new Map<string, AclEntry>();
  /** Maps {@link aclKey} to the ACL's id, to detect duplicates. */
  readonly #aclIds = new Map<string, string>();
  /** Maps the id of each ACL that a mirror has copied to that mirror's name. */
  readonly #aclMirrors = new Map<string, string>();
  /** Keyed by user name, then by SCRAM mechanism. */
  readonly #users = new Map<string, ReadonlyMap<number, ScramCredential>>();
  readonly #tokens = new Map<string, DelegationToken>();
  readonly #quotas = new Map<string, EntityQuotas>();

  /** Keyed by ACL id. */
  get acls(): ReadonlyMap<string, AclEntry> {
    return this.#acls;
  }

  get users(): ReadonlyMap<string, ReadonlyMap<number, ScramCredential>> {
    return this.#users;
  }

  /** Keyed by token id. */
  get tokens(): ReadonlyMap<string, DelegationToken> {
    return this.#tokens;
  }

  /** Keyed by {@link quotaEntityKey}. */
  get quotas(): ReadonlyMap<string, EntityQuotas> {
    return this.#quotas;
  }

  hasAcl(acl: AclBinding): boolean {
    return this.#aclIds.has(aclKey(acl));
  }

  /** Returns the name of the mirror that copied the ACL, or null if none did. */
  mirrorOfAcl(id: string): string | null {
    return this.#aclMirrors.get(id) ?? null;
  }

  /** Turns a deleted mirror's ACLs into ordinary ones, so that a later mirror with the same name cannot delete them. */
  onMirrorDeleted(mirror: string): void {
    for (const [id, name] of this.#aclMirrors) if (name === mirror) this.#aclMirrors.delete(id);
  }

  replay(record: AccessRecord, delta?: AccessDelta): void {
    switch (record.type) {
      case 'accessControlEntry': {
        const { type: _type, mirror, ...acl } = record;
        assert(!this.#acls.has(acl.id), `access control entry ${acl.id} is created twice`);
        this.#acls.set(acl.id, acl);
        this.#aclIds.set(aclKey(acl), acl.id);
        if (mirror !== null) this.#aclMirrors.set(acl.id, mirror);
        delta?.acls.set(acl.id, acl);
        return;
      }
      case 'removeAccessControlEntry': {
        const acl = this.#acls.get(record.id);
        assert(acl !== undefined, `removal of the unknown access control entry ${record.id}`);
        this.#acls.delete(acl.id);
        this.#aclIds.delete(aclKey(acl));
        this.#aclMirrors.delete(acl.id);
        delta?.acls.set(acl.id, null);
        delta?.removedAcls.push(acl);
        return;
      }
      case 'userScramCredential':
        return this.#replayCredential(record, delta);
      case 'removeUserScramCredential':
        return this.#replayRemoveCredential(record, delta);
      case 'delegationToken':
        return this.#replayToken(record, delta);
      case 'removeDelegationToken':
        assert(this.#tokens.delete(record.tokenId), `removal of the unknown delegation token ${record.tokenId}`);
        delta?.tokens.set(record.tokenId, null);
        return;
      case 'clientQuota':
        return this.#replayQuota(record, delta);
      default:
        return unreachable(record);
    }
  }

  clone(): AccessImage {
    const copy = new AccessImage();
    for (const [id, acl] of this.#acls) copy.#acls.set(id, acl);
    for (const [key, id] of this.#aclIds) copy.#aclIds.set(key, id);
    for (const [id, mirror] of this.#aclMirrors) copy.#aclMirrors.set(id, mirror);
    for (const [name, credentials] of this.#users) copy.#users.set(name, credentials);
    for (const [id, token] of this.#tokens) copy.#tokens.set(id, token);
    for (const [key, quotas] of this.#quotas) copy.#quotas.set(key, quotas);
    return copy;
  }

  /** Records that rebuild this part of the image. */
  toRecords(): AccessRecord[] {
    const records: AccessRecord[] = [];
    for (const [name, credentials] of this.#users) {
      for (const [mechanism, credential] of credentials) {
        records.push({ type: 'userScramCredential', name, mechanism, ...credential });
      }
    }
    for (const token of this.#tokens.values()) records.push({ type: 'delegationToken', ...token });
    for (const { entity, values } of this.#quotas.values()) {
      for (const [key, value] of values) records.push({ type: 'clientQuota', entity, key, value, remove: false });
    }
    for (const acl of this.#acls.values()) {
      records.push({ type: 'accessControlEntry', ...acl, mirror: this.mirrorOfAcl(acl.id) });
    }
    return records;
  }

  #replayCredential(record: UserScramCredentialRecord, delta: AccessDelta | undefined): void {
    const { name, mechanism, iterations, salt, storedKey, serverKey } = record;
    // Copy the bytes. They are views into a log entry and would otherwise keep all of it in memory.
    const credential = { salt: salt.slice(), storedKey: storedKey.slice(), serverKey: serverKey.slice(), iterations };
    this.#users.set(name, new Map([...(this.#users.get(name) ?? []), [mechanism, credential]]));
    delta?.users.add(name);
  }

  #replayRemoveCredential({ name, mechanism }: RemoveUserScramCredentialRecord, delta: AccessDelta | undefined): void {
    const credentials = new Map(this.#users.get(name));
    assert(credentials.delete(mechanism), `removal of the unknown credential ${mechanism} of the user ${name}`);
    if (credentials.size === 0) this.#users.delete(name);
    else this.#users.set(name, credentials);
    delta?.users.add(name);
  }

  #replayToken({ type: _type, ...token }: DelegationTokenRecord, delta: AccessDelta | undefined): void {
    this.#tokens.set(token.tokenId, token);
    delta?.tokens.set(token.tokenId, token);
  }

  #replayQuota({ entity, key, value, remove }: ClientQuotaRecord, delta: AccessDelta | undefined): void {
    const entityKey = quotaEntityKey(entity);
    const values = new Map(this.#quotas.get(entityKey)?.values);
    if (remove) values.delete(key);
    else values.set(key, value);
    const quotas = values.size === 0 ? null : { entity, values };
    if (quotas === null) this.#quotas.delete(entityKey);
    else this.#quotas.set(entityKey, quotas);
    delta?.quotas.set(entityKey, quotas);
  }
}

/** Adds the differences between two images to `delta`. Publishers need this when a snapshot replaces the image. */
export function diffAccessImages(before: AccessImage, after: AccessImage, delta: AccessDelta): void {
  forEachChange(before.acls, after.acls, (id, acl) => delta.acls.set(id, acl));
  for (const [id, acl] of before.acls) if (!after.acls.has(id)) delta.removedAcls.push(acl);
  forEachChange(before.tokens, after.tokens, (id, token) => delta.tokens.set(id, token));
  forEachChange(before.quotas, after.quotas, (key, quotas) => delta.quotas.set(key, quotas));
  // A credential change ends the user's console sessions, so an identical copy must not count as a change.
  const users = new Map(Array.from(after.users, ([name, now]) => [name, reuseIfEqual(before.users.get(name), now)]));
  forEachChange(before.users, users, (name) => delta.users.add(name));
}

type Credentials = ReadonlyMap<number, ScramCredential>;

/** Returns `before` if the credentials are unchanged, so that callers can compare by identity. */
function reuseIfEqual(before: Credentials | undefined, now: Credentials): Credentials {
  const isSame = before?.size === now.size && [...now].every(([mechanism, one]) => isSameCredential(before.get(mechanism), one));
  return isSame ? before : now;
}

/** Compares the iterations, salt and stored key. Each password has its own salt. */
function isSameCredential(a: ScramCredential | undefined, b: ScramCredential): boolean {
  if (a === undefined || a.iterations !== b.iterations) return false;
  return isSameBytes(a.salt, b.salt) && isSameBytes(a.storedKey, b.storedKey);
}

function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

function forEachChange<T>(
  before: ReadonlyMap<string, T>,
  after: ReadonlyMap<string, T>,
  onChange: (key: string, value: T | null) => unknown,
): void {
  for (const key of before.keys()) if (!after.has(key)) onChange(key, null);
  for (const [key, value] of after) if (before.get(key) !== value) onChange(key, value);
}
