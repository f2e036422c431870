/**
 * Validates a listener's certificates: they must be currently valid, chain to a CA and match the host name that clients connect
 * to. A replacement is accepted only if it has no problem that the old certificate did not have. Problems in the configuration
 * are reported before startup.
 */
import type { X509Certificate } from 'node:crypto';
import { abridged, minOf, type ValidationError } from '@jackdaw/base';
import { issuerOf, subjectOf, type KeyEntry } from '@jackdaw/pki';
import { isNamedFor } from '../../runtime/rpc/link-security.ts';
import type { ListenerSettings } from './listener-settings.ts';
import { TlsSettingError, type TlsIdentity } from './tls-identity.ts';

export interface Replacement {
  readonly before: TlsIdentity;
  readonly after: TlsIdentity;
  /** The current wall-clock time in ms. */
  readonly nowMs: number;
}

/** Throws {@link TlsSettingError} if the new certificates or trust store would break handshakes that work with the old ones. */
export function expectReplacement(settings: ListenerSettings, { before, after, nowMs }: Replacement): void {
  for (const [i, old] of before.entries.entries()) {
    const next = successorOf(old, i, after);
    const problem = nameProblem(settings, { old, next, isFirst: i === 0 }) ?? qualityProblem({ old, next, nowMs }, after);
    if (problem !== null) throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), problem);
  }
  const problem = trustProblem(before, nowMs) === null ? trustProblem(after, nowMs) : null;
  if (problem !== null) throw new TlsSettingError(settings.nameOf('ssl.truststore.location'), problem);
}

/** Returns the next wall-clock time at which {@link expectReplacement} may give a different result for the same certificates. */
export function nextRevalidationMs({ before, after, nowMs }: Replacement): number {
  const starts = after.entries.flatMap(({ chain }) => chain.map(({ validFrom }) => Date.parse(validFrom)));
  const ends = before.entries.flatMap(({ chain }) => chain.map(({ validTo }) => Date.parse(validTo)));
  return minOf([...starts, ...ends].filter((ms) => ms > nowMs));
}

/**
 * Returns a warning for each problem that will make clients or other brokers reject the certificates. `host` is the listener's
 * advertised host, or null to skip host name verification.
 */
export function certificateWarnings(identity: TlsIdentity, { host, nowMs }: { host: string | null; nowMs: number }): string[] {
  const { entries, hasLoose } = identity;
  const problems = entries.map(({ chain }) => chainProblem(chain, nowMs) ?? (hasLoose ? missingIssuer(chain) : null));
  const isNamed = host === null || entries.some(({ chain: [leaf] }) => leaf !== undefined && isNamedFor(leaf, [host]));
  return [
    ...problems.flatMap((problem) => (problem === null ? [] : [`${problem}: clients and brokers will reject it`])),
    ...(isNamed ? [] : [`its certificate does not match the advertised host ${host}: clients and brokers will reject it`]),
    ...trustWarnings(identity, nowMs),
    ...(identity.hasRevocationList === true ? [revocationListIgnored] : []),
  ];
}

interface Successor {
  readonly old: KeyEntry;
  /** Undefined if the new key store has fewer keys than the old one. */
  readonly next: KeyEntry | undefined;
}

/**
 * Finds the entry that replaces `old`. The first entry is the default for clients without SNI, so it is always replaced by the
 * new first entry. Other entries are matched by their names.
 */
function successorOf(old: KeyEntry, i: number, { entries }: TlsIdentity): KeyEntry | undefined {
  const hasSameNames = (entry: KeyEntry): boolean => missingNames({ old, next: entry }).length === 0;
  return i === 0 ? entries[0] : (entries.find(hasSameNames) ?? entries[i]);
}

/** Applies Kafka's rule for names in certificates that are replaced at runtime (`SslFactory.CertificateEntries`). */
function nameProblem(
  settings: ListenerSettings,
  { old, next, isFirst }: Successor & { readonly isFirst: boolean },
): string | null {
  const [oldSubject, nextSubject] = [old, next].map((entry) => (entry === undefined ? '' : subjectOfEntry(entry)));
  if (isFirst && oldSubject !== nextSubject && !settings.boolean('ssl.allow.dn.changes')) {
    const change = `the subject of the new certificate is ${nextSubject}, but that of the old one is ${oldSubject}`;
    return `${change}; set ssl.allow.dn.changes=true to allow this`;
  }
  const missing = missingNames({ old, next });
  if (missing.length === 0 || settings.boolean('ssl.allow.san.changes')) return null;
  return `the new certificate lacks ${missing.join(', ')}; set ssl.allow.san.changes=true to allow this`;
}

function missingNames({ old, next }: Successor): string[] {
  const names = next === undefined ? [] : namesOf(next);
  return namesOf(old).filter((name) => !names.includes(name));
}

function namesOf({ chain: [leaf] }: KeyEntry): string[] {
  return (leaf?.subjectAltName ?? '').split(', ').filter((name) => name !== '');
}

/** Returns a problem of the new certificate that the old one did not have, or null. */
function qualityProblem(
  { old, next, nowMs }: Successor & { readonly nowMs: number },
  { trusted }: TlsIdentity,
): ValidationError | null {
  if (next === undefined || chainProblem(old.chain, nowMs) !== null) return null;
  const problem = chainProblem(next.chain, nowMs);
  if (problem !== null || next.chain.length >= old.chain.length) return problem;
  // A shorter chain is acceptable if its last issuer also signed the old chain or is in the trust store.
  const last = next.chain.at(-1);
  const isKnown =
    last === undefined ||
    issuerOf(last.raw) === issuerOf((old.chain.at(-1) ?? last).raw) ||
    trusted?.some((anchor) => last.checkIssued(anchor)) === true;
  return isKnown ? null : missingIssuer(next.chain);
}

/** True if the first certificate chains to a certificate in this listener's trust store. */
export function chainsToTrustStore({ entries, trusted }: TlsIdentity): boolean {
  const chain = entries[0]?.chain ?? [];
  return (trusted ?? []).some((anchor) => {
    return chain.some((one) => one.raw.equals(anchor.raw) || (one.checkIssued(anchor) && one.verify(anchor.publicKey)));
  });
}

/** Returns the reason why any client would reject this server certificate chain, or null. */
function chainProblem(chain: readonly X509Certificate[], nowMs: number): ValidationError | null {
  const [leaf] = chain;
  if (leaf === undefined || allowsKeyUsage(leaf, serverAuth)) return timeProblem(chain, nowMs);
  return (
    `the certificate of ${subjectOf(leaf.raw)} is not valid for server authentication (extendedKeyUsage lacks ` + 'serverAuth)'
  );
}

export const clientAuth = '1.3.6.1.5.5.7.3.2';
export const serverAuth = '1.3.6.1.5.5.7.3.1';
const anyUsage = '2.5.29.37.0';

export function allowsKeyUsage(certificate: X509Certificate, usage: string): boolean {
  // Node's `keyUsage` holds the extended key usages, and is undefined if there are none.
  const usages = certificate.keyUsage as readonly string[] | undefined;
  return usages === undefined || usages.length === 0 || usages.includes(usage) || usages.includes(anyUsage);
}

function timeProblem(chain: readonly X509Certificate[], nowMs: number): ValidationError | null {
  for (const certificate of chain) {
    const { validFrom, validTo, raw } = certificate;
    const what = `the certificate of ${subjectOf(raw)}`;
    if (Date.parse(validTo) <= nowMs) return `${what} expired on ${isoOf(validTo)}`;
    if (Date.parse(validFrom) > nowMs) return `${what} is not valid before ${isoOf(validFrom)}`;
  }
  return null;
}

/** Returns null if the chain ends in a root certificate. */
function missingIssuer(chain: readonly X509Certificate[]): string | null {
  const last = chain.at(-1);
  if (last === undefined || last.checkIssued(last)) return null;
  return `the file lacks the certificate of ${issuerOf(last.raw)}, the issuer of ${subjectOf(last.raw)}`;
}

/** Returns a problem if the trust store has no currently valid certificate. */
function trustProblem({ trusted }: TlsIdentity, nowMs: number): ValidationError | null {
  if (trusted === null || trusted.some((anchor) => timeProblem([anchor], nowMs) === null)) return null;
  const [first] = trusted;
  const what = first === undefined ? 'it is empty' : (timeProblem([first], nowMs) ?? '');
  return `the trust store has no valid certificate, so all peer certificates are rejected: ${what}`;
}

/** Java keeps trusting expired CA certificates, so trust stores migrated from Kafka may contain them. */
function trustWarnings(identity: TlsIdentity, nowMs: number): string[] {
  const none = trustProblem(identity, nowMs);
  if (none !== null) return [none];
  const problems = (identity.trusted ?? []).flatMap((anchor) => timeProblem([anchor], nowMs) ?? []);
  if (problems.length === 0) return [];
  return [`in the trust store, ${abridged(problems, 1, { hasSerialComma: true })}: certificates signed by it are rejected`];
}

function subjectOfEntry({ chain: [leaf] }: KeyEntry): string {
  return leaf === undefined ? '' : subjectOf(leaf.raw);
}

function isoOf(date: string): string {
  return new Date(date).toISOString();
}

export const revocationListIgnored =
  'its trust store has a certificate revocation list, which is not supported: deny the principal with an ACL, or replace the CA';
