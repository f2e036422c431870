/**
 * Encodes Raft messages and entries for the wire (protos/raft.proto) and for LevelDB.
 *
 * Incoming messages get only basic checks. The state machine itself tolerates late, duplicated and reordered messages (E10).
 */
import { Buffer } from 'node:buffer';
import { identitiesOfVoters, type Entry, type Identities, type RaftMessage, type SnapshotMetadata } from '@jackdaw/raft';
import { storedVoters, votersOf, votersOfStored, wireVotersOf, type WireVoter } from './voter-codec.ts';

interface WireIdentity {
  voterId: number;
  directoryId: string;
}

interface WireSnapshot {
  index: number;
  term: number;
  identities: WireIdentity[];
  voters: WireVoter[];
  data: Uint8Array;
}

interface WireEntry {
  term: number;
  index: number;
  kind: number;
  data: Uint8Array;
  identities: WireIdentity[];
  voters: WireVoter[];
}

interface WireRejection {
  rejectedIndex: number;
  hintIndex: number;
  hintTerm: number;
}

/** A RaftFrame as proto-loader decodes it. Exactly one of the message kinds is non-null. */
export interface RaftFrame {
  from: number;
  to: number;
  term?: number | null;
  directoryId?: string | null;
  incarnationId?: string | null;
  preVote?: { lastIndex: number; lastTerm: number } | null;
  preVoteReply?: { isGranted: boolean; isUnknownIdentity: boolean } | null;
  vote?: { lastIndex: number; lastTerm: number; isTransfer: boolean } | null;
  voteReply?: { isGranted: boolean; isUnknownIdentity: boolean } | null;
  append?: { prevIndex: number; prevTerm: number; entries: WireEntry[]; commitIndex: number } | null;
  appendReply?: { matchIndex: number; rejection: WireRejection | null } | null;
  heartbeat?: { commitIndex: number; commitTerm: number } | null;
  heartbeatReply?: object | null;
  snapshot?: WireSnapshot | null;
  snapshotWithVoters?: WireSnapshot | null;
  timeoutNow?: object | null;
  observe?: { lastIndex: number; lastTerm: number } | null;
  leaderHint?: { leaderId: number } | null;
}

const entryKinds = { normal: 0, noop: 1, identities: 2, voters: 3 } as const;
const emptyBytes = new Uint8Array(0);

export function frameOf(message: RaftMessage): RaftFrame {
  const frame = emptyFrame(message);
  switch (message.kind) {
    case 'append':
      frame.append = { ...message, entries: message.entries.map(wireEntryOf) };
      return frame;
    case 'snapshot': {
      const { metadata, data } = message.snapshot;
      const { index, term, identities, voters } = metadata;
      if (voters === null) frame.snapshot = { index, term, identities: wireIdentitiesOf(identities), voters: [], data };
      else frame.snapshotWithVoters = { index, term, identities: [], voters: wireVotersOf(voters), data };
      return frame;
    }
    case 'leaderHint':
      frame.leaderHint = { leaderId: message.leaderId ?? -1 };
      return frame;
    case 'heartbeat':
      frame.heartbeat = message;
      return frame;
    case 'heartbeatReply':
      frame.heartbeatReply = message;
      return frame;
    case 'appendReply':
      frame.appendReply = message;
      return frame;
    default:
      return Object.assign(frame, { [message.kind]: message });
  }
}

/** Creates a frame with every field set, so that all frames share one object shape. Null fields are not encoded. */
function emptyFrame(message: RaftMessage): RaftFrame {
  return {
    from: message.from,
    to: message.to,
    term: 'term' in message ? message.term : null,
    directoryId: 'directoryId' in message ? message.directoryId : null,
    incarnationId: null,
    preVote: null,
    preVoteReply: null,
    vote: null,
    voteReply: null,
    append: null,
    appendReply: null,
    heartbeat: null,
    heartbeatReply: null,
    snapshot: null,
    snapshotWithVoters: null,
    timeoutNow: null,
    observe: null,
    leaderHint: null,
  };
}

/** No real cluster reaches this term or index, and numbers beyond 2^53 would lose precision. */
const maxCount = 2 ** 48;

/** Returns the message, or null if its kind is unknown or it has an invalid term or index. */
export function messageOf(frame: RaftFrame): RaftMessage | null {
  const message = anyMessageOf(frame);
  return message === null || !areCounts(message) ? null : message;
}

/** Whether every number in the message, at any depth, is an integer that can safely be incremented. */
function areCounts(value: object): boolean {
  // Messages are plain objects and arrays, so there are no inherited properties.
  for (const key in value) {
    const field: unknown = value[key as keyof typeof value];
    if (typeof field === 'number') {
      if (!Number.isInteger(field) || Math.abs(field) > maxCount) return false;
    } else if (typeof field === 'object' && field !== null && !(field instanceof Uint8Array) && !areCounts(field)) return false;
  }
  return true;
}

/** Converts a frame field by field. This runs for every message, and object spread would defeat V8's shape optimizations. */
function anyMessageOf(frame: RaftFrame): RaftMessage | null {
  const { from, to } = frame;
  const term = frame.term ?? 0;
  const directoryId = frame.directoryId ?? '';
  if (frame.heartbeat) {
    const { commitIndex, commitTerm } = frame.heartbeat;
    return { from, to, term, kind: 'heartbeat', commitIndex, commitTerm };
  }
  if (frame.heartbeatReply) {
    return { from, to, term, directoryId, kind: 'heartbeatReply' };
  }
  if (frame.append) {
    const { prevIndex, prevTerm, commitIndex } = frame.append;
    const entries = frame.append.entries.map(entryOf);
    return entries.includes(null)
      ? null
      : { from, to, term, kind: 'append', prevIndex, prevTerm, entries: entries as Entry[], commitIndex };
  }
  if (frame.appendReply) {
    const { matchIndex, rejection } = frame.appendReply;
    return { from, to, term, directoryId, kind: 'appendReply', matchIndex, rejection };
  }
  if (frame.snapshot) return snapshotMessageOf(frame, frame.snapshot, null);
  if (frame.snapshotWithVoters) return snapshotMessageOf(frame, frame.snapshotWithVoters, frame.snapshotWithVoters.voters);
  return rareMessageOf(frame);
}

function snapshotMessageOf(frame: RaftFrame, snapshot: WireSnapshot, voters: readonly WireVoter[] | null): RaftMessage {
  const { index, term, identities, data } = snapshot;
  const { from, to } = frame;
  const inLog = voters === null ? null : votersOf(voters);
  const known = inLog === null ? identitiesOf(identities) : identitiesOfVoters(inLog);
  const metadata: SnapshotMetadata = { index, term, identities: known, voters: inLog };
  return { from, to, term: frame.term ?? 0, kind: 'snapshot', snapshot: { metadata, data } };
}

/** Converts the infrequent messages, which are used around elections. */
function rareMessageOf(frame: RaftFrame): RaftMessage | null {
  const ofTerm = { from: frame.from, to: frame.to, term: frame.term ?? 0 };
  const signed = { ...ofTerm, directoryId: frame.directoryId ?? '' };
  if (frame.preVote) return { ...signed, kind: 'preVote', ...frame.preVote };
  if (frame.preVoteReply) return { ...signed, kind: 'preVoteReply', ...frame.preVoteReply };
  if (frame.vote) return { ...signed, kind: 'vote', ...frame.vote };
  if (frame.voteReply) return { ...signed, kind: 'voteReply', ...frame.voteReply };
  if (frame.timeoutNow) return { ...ofTerm, kind: 'timeoutNow' };
  if (frame.observe) return { ...signed, kind: 'observe', ...frame.observe };
  if (!frame.leaderHint) return null;
  const { leaderId } = frame.leaderHint;
  return { from: frame.from, to: frame.to, kind: 'leaderHint', leaderId: leaderId < 0 ? null : leaderId };
}

function wireEntryOf(entry: Entry): WireEntry {
  return {
    term: entry.term,
    index: entry.index,
    kind: entryKinds[entry.kind],
    data: entry.kind === 'normal' ? entry.data : emptyBytes,
    identities: entry.kind === 'identities' ? wireIdentitiesOf(entry.identities) : [],
    voters: entry.kind === 'voters' ? wireVotersOf(entry.voters) : [],
  };
}

function entryOf(wire: WireEntry): Entry | null {
  const { term, index } = wire;
  if (wire.kind === entryKinds.normal) return { term, index, kind: 'normal', data: wire.data };
  if (wire.kind === entryKinds.noop) return { term, index, kind: 'noop' };
  if (wire.kind === entryKinds.identities) return { term, index, kind: 'identities', identities: identitiesOf(wire.identities) };
  if (wire.kind === entryKinds.voters) return { term, index, kind: 'voters', voters: votersOf(wire.voters) };
  return null;
}

export function wireIdentitiesOf(identities: Identities): WireIdentity[] {
  return [...identities].map(([voterId, directoryId]) => ({ voterId, directoryId }));
}

export function identitiesOf(wire: readonly WireIdentity[]): Identities {
  return new Map(wire.map(({ voterId, directoryId }) => [voterId, directoryId]));
}

/** Parses the voter identities stored in the database. Throws if they are malformed. */
export function storedIdentitiesOf(value: unknown): Identities {
  if (!Array.isArray(value)) throw new Error('the identities are not a list');
  return identitiesOf(
    value.map((identity: unknown) => {
      const { voterId, directoryId } = (identity ?? {}) as Partial<Record<keyof WireIdentity, unknown>>;
      if (typeof voterId !== 'number' || typeof directoryId !== 'string')
        throw new Error('an identity lacks a valid voter id or directory id');
      return { voterId, directoryId };
    }),
  );
}

/** An entry as a LevelDB value: kind (1 byte), term (8 bytes, big-endian), then data, or identities or voters as JSON. */
export function encodeStoredEntry(entry: Entry): Buffer {
  const body = storedBodyOf(entry);
  const out = Buffer.alloc(storedHeaderBytes + body.length);
  out[0] = entryKinds[entry.kind];
  out.writeBigUInt64BE(BigInt(entry.term), 1);
  out.set(body, storedHeaderBytes);
  return out;
}

function storedBodyOf(entry: Entry): Uint8Array {
  switch (entry.kind) {
    case 'normal':
      return entry.data;
    case 'noop':
      return emptyBytes;
    case 'identities':
      return Buffer.from(JSON.stringify(wireIdentitiesOf(entry.identities)));
    case 'voters':
      return Buffer.from(JSON.stringify(storedVoters(entry.voters)));
  }
}

const storedHeaderBytes = 9;

/** Decodes a stored entry. Throws if it is invalid, which means that the database is corrupt or from a newer version. */
export function decodeStoredEntry(index: number, value: Buffer): Entry {
  if (value.length < storedHeaderBytes) throw new Error(`Raft entry ${index} is ${value.length} bytes long`);
  const term = Number(value.readBigUInt64BE(1));
  if (term > maxCount) throw new Error(`Raft entry ${index} has invalid term ${term}`);
  const body = value.subarray(storedHeaderBytes);
  switch (value[0]) {
    case entryKinds.normal:
      return { kind: 'normal', index, term, data: body };
    case entryKinds.noop:
      return { kind: 'noop', index, term };
    case entryKinds.identities:
      return { kind: 'identities', index, term, identities: storedIdentitiesOf(JSON.parse(body.toString())) };
    case entryKinds.voters:
      return { kind: 'voters', index, term, voters: votersOfStored(JSON.parse(body.toString())) };
    default:
      throw new Error(`Raft entry ${index} has kind ${value[0]}, which this version does not support`);
  }
}
