/**
 * Encodes the quorum's voters and their endpoints, for the wire (protos/raft.proto) and as JSON for the database.
 *
 * Raft treats the endpoints as opaque bytes. They are JSON, so that a later version can add fields that older readers ignore.
 */
import { Buffer } from 'node:buffer';
import { utf8Decode, utf8Encode, type NodeId } from '@jackdaw/base';
import type { Voter, Voters } from '@jackdaw/raft';

export interface WireVoter {
  voterId: number;
  /** '' if the directory id is unknown. */
  directoryId: string;
  data: Uint8Array;
  isVacant: boolean;
}

/** A listener on which a voter accepts inter-broker traffic. */
export interface VoterEndpoint {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export function wireVotersOf(voters: Voters): WireVoter[] {
  return [...voters].map(([voterId, { directoryId, data, isVacant }]) => {
    return { voterId, directoryId: directoryId ?? '', data, isVacant };
  });
}

export function votersOf(wire: readonly WireVoter[]): Voters {
  return new Map(
    wire.map(({ voterId, directoryId, data, isVacant }): [NodeId, Voter] => {
      return [voterId, { directoryId: directoryId === '' ? null : directoryId, data, isVacant }];
    }),
  );
}

interface StoredVoter {
  readonly voterId: number;
  readonly directoryId: string | null;
  /** Base64-encoded. */
  readonly data: string;
  readonly isVacant: boolean;
}

/** Converts the voters to their JSON form. */
export function storedVoters(voters: Voters): StoredVoter[] {
  return [...voters].map(([voterId, { directoryId, data, isVacant }]) => {
    return { voterId, directoryId, data: Buffer.from(data).toString('base64'), isVacant };
  });
}

/** Parses the voters stored in the database. Throws if they are malformed. */
export function votersOfStored(value: unknown): Voters {
  if (!Array.isArray(value) || value.length === 0) throw new Error('the voters are not a non-empty list');
  return new Map(
    value.map((voter: unknown): [NodeId, Voter] => {
      const { voterId, directoryId, data, isVacant } = (voter ?? {}) as Partial<Record<keyof StoredVoter, unknown>>;
      const isDirectory = directoryId === null || typeof directoryId === 'string';
      if (typeof voterId !== 'number' || !isDirectory || typeof data !== 'string' || typeof isVacant !== 'boolean') {
        throw new Error('a voter lacks a valid id, directory id or address');
      }
      return [voterId, { directoryId, data: Buffer.from(data, 'base64'), isVacant }];
    }),
  );
}

export function encodeEndpoints(endpoints: readonly VoterEndpoint[]): Uint8Array {
  return utf8Encode(JSON.stringify(endpoints.map(({ name, host, port }) => ({ name, host, port }))));
}

/** Returns the endpoints that this version can parse, which may be none. */
export function decodeEndpoints(data: Uint8Array | null): VoterEndpoint[] {
  if (data === null || data.length === 0) return [];
  try {
    const value: unknown = JSON.parse(utf8Decode(data));
    return Array.isArray(value) ? value.filter(isEndpoint) : [];
  } catch {
    return [];
  }
}

function isEndpoint(value: unknown): value is VoterEndpoint {
  const { name, host, port } = (value ?? {}) as Partial<Record<keyof VoterEndpoint, unknown>>;
  return typeof name === 'string' && typeof host === 'string' && Number.isInteger(port);
}
