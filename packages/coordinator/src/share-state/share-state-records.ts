/**
 * Serializes the records of `__share_group_state` in Kafka's format, so that `kafka-dump-log.sh --share-group-state-decoder`
 * can read them.
 */
import {
  decodeBody,
  encodeBody,
  shareSnapshotKey,
  shareSnapshotValue,
  shareUpdateKey,
  shareUpdateValue,
} from '@jackdaw/protocol';
import { decodeValue, encodeValue, prefixOf, withPrefix } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { ShareStateKey, ShareStateUpdate, ShareStateValue } from './types.ts';

const recordTypes = { snapshot: 0, update: 1 } as const;
const prefixBytes = 2;

/** Encodes a snapshot record. A null value is a tombstone. */
export function snapshotRecord(key: ShareStateKey, value: ShareStateValue | null): CoordinatorRecord {
  return {
    key: withPrefix(recordTypes.snapshot, encodeBody(shareSnapshotKey, 0, key)),
    value: value && encodeValue(shareSnapshotValue, value),
  };
}

export function updateRecord(key: ShareStateKey, update: ShareStateUpdate): CoordinatorRecord {
  return {
    key: withPrefix(recordTypes.update, encodeBody(shareUpdateKey, 0, key)),
    value: encodeValue(shareUpdateValue, update),
  };
}

export type DecodedShareState =
  | { readonly kind: 'snapshot'; readonly key: ShareStateKey; readonly value: ShareStateValue | null }
  | { readonly kind: 'update'; readonly key: ShareStateKey; readonly value: ShareStateUpdate }
  | { readonly kind: 'unknown'; readonly recordType: number };

/** Decodes a record. Throws ProtocolError if it is malformed. */
export function decodeShareState(key: Uint8Array, value: Uint8Array | null): DecodedShareState {
  const recordType = prefixOf(key);
  const body = key.subarray(prefixBytes);
  if (recordType === recordTypes.snapshot) {
    const state = value && decodeValue(shareSnapshotValue, value);
    return { kind: 'snapshot', key: decodeBody(shareSnapshotKey, 0, body), value: state };
  }
  if (recordType === recordTypes.update && value !== null) {
    return { kind: 'update', key: decodeBody(shareUpdateKey, 0, body), value: decodeValue(shareUpdateValue, value) };
  }
  return { kind: 'unknown', recordType };
}
