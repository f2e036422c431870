/**
 * The history of a run: the clients' operations and their results, in order.
 *
 * The workload records it while faults are injected, and the checker analyzes it afterwards. All events are recorded in one
 * process, so their order in the list is their order in time. Every value is sent once and includes its producer's name, so a
 * value identifies a send.
 */

/** A partition name in the form `<topic>/<partition>`. */
export type Key = string;

/** One record is about to be sent. `value` is unique in the history. */
export interface SendInvoked {
  readonly op: 'send';
  readonly type: 'invoke';
  readonly process: string;
  readonly key: Key;
  readonly value: string;
  /** True if sent with acks 1 or 0, so that an acknowledgement does not guarantee durability. */
  readonly isWeak?: boolean;
  /** The name of the record's transaction, which is unique in the history. */
  readonly transaction?: string;
  /** The input record from which this record was copied. The offset of the input record is committed in the same transaction. */
  readonly copyOf?: { readonly key: Key; readonly offset: number };
}

/** The record was acknowledged. `offset` is −1 if the broker reported a duplicate without an offset. */
export interface SendAcknowledged {
  readonly op: 'send';
  readonly type: 'ok';
  readonly value: string;
  readonly offset: number;
}

/**
 * A send failed. The type `fail` means that the record was definitely not written. The type `info` means that the outcome is
 * unknown, for example after a timeout or a lost connection.
 */
export interface SendEnded {
  readonly op: 'send';
  readonly type: 'fail' | 'info';
  readonly value: string;
  readonly error: string;
}

/** A consumer starts reading a partition from the beginning. Its earlier position no longer applies. */
export interface Assigned {
  readonly op: 'assign';
  readonly process: string;
  readonly key: Key;
}

/** The records that one poll returned for one partition, in order. */
export interface Polled {
  readonly op: 'poll';
  readonly process: string;
  readonly key: Key;
  readonly records: readonly (readonly [offset: number, value: string, leaderEpoch?: number])[];
  /** True if read after all sends had completed and the cluster had healed. */
  readonly isFinal: boolean;
  /** The consumer has the isolation level read_committed. */
  readonly isCommitted?: boolean;
}

/**
 * A step in ending a transaction. `commit` is the producer's first commit request, without which the transaction cannot commit.
 * `committed` and `aborted` are the outcomes that the producer received.
 */
export interface TransactionEnded {
  readonly op: 'transaction';
  readonly type: 'commit' | 'committed' | 'aborted';
  readonly process: string;
  readonly name: string;
}

/** The final offset that the exactly-once copy job committed for an input partition. */
export interface Copied {
  readonly op: 'copied';
  readonly process: string;
  readonly key: Key;
  readonly offset: number;
}

/** A consumer got a non-retriable error: its position is out of range, or a batch is corrupt. */
export interface ReadFailed {
  readonly op: 'read-error';
  readonly process: string;
  readonly error: string;
  /** For an out-of-range error, the consumer's position. The error is legitimate if records there were deleted. */
  readonly key?: Key;
  readonly offset?: number;
}

/** A DeleteRecords request or its result. */
export interface Trimmed {
  readonly op: 'trim';
  readonly type: 'invoke' | 'ok' | 'info';
  readonly process: string;
  readonly key: Key;
  readonly offset: number;
  /** True if the deleted records still exist on a fenced replica that may become the leader. Only the simulator can know this. */
  readonly mayComeBack?: boolean;
}

/** From this point the topic may lose records, because it is being deleted, allows unclean elections or has short retention. */
export interface Doomed {
  readonly op: 'doomed';
  readonly topic: string;
}

/** An observer requests a partition's end offset. Each observer has one request in flight at a time. */
export interface EndRequested {
  readonly op: 'end';
  readonly type: 'invoke';
  readonly process: string;
}
export interface EndReturned {
  readonly op: 'end';
  readonly type: 'ok';
  readonly process: string;
  readonly key: Key;
  readonly offset: number;
  /** The responding leader's epoch. A deposed leader does not know the end offsets of later epochs. */
  readonly leaderEpoch?: number;
  /** True if a newer leader already existed. Only the simulator can know this. */
  readonly isReplaced?: boolean;
}

/** A client sends an OffsetForLeaderEpoch request. */
export interface EpochEndRequested {
  readonly op: 'epoch-end';
  readonly type: 'invoke';
  readonly process: string;
}
export interface EpochEndReturned {
  readonly op: 'epoch-end';
  readonly type: 'ok';
  readonly process: string;
  readonly key: Key;
  /** The requested leader epoch. */
  readonly epoch: number;
  readonly endOffset: number;
}

/** A client commits an offset or reads it back. No other client uses the same group. */
export interface Committed {
  readonly op: 'commit';
  readonly type: 'invoke' | 'ok' | 'info' | 'read';
  readonly process: string;
  readonly key: Key;
  /** The committed offset. In a `read` event, it is −1 if the group has no committed offset. */
  readonly offset: number;
}

/** A group member was assigned partitions. */
export interface Owned {
  readonly op: 'own';
  /** Set for a static member of a KIP-848 group. Its successor inherits its partitions within the same epoch. */
  readonly instanceId?: string;
  /** The member's instance id if it is static, and otherwise its member id. */
  readonly process: string;
  readonly group: string;
  readonly generation: number;
  readonly keys: readonly Key[];
  /** The process name under which the member's polls are recorded in the history while this assignment lasts. */
  readonly reader: string;
}

/**
 * One attempt by a group member to commit an offset. The type `fail` means that the commit was definitely rejected, because the
 * member id or generation was stale.
 */
export interface GroupCommitted {
  readonly op: 'group-commit';
  readonly type: 'invoke' | 'ok' | 'fail' | 'info';
  readonly process: string;
  readonly group: string;
  readonly generation: number;
  readonly key: Key;
  readonly offset: number;
}

/** A client fetches a group's committed offset. */
export interface GroupRead {
  readonly op: 'group-read';
  readonly type: 'invoke' | 'ok';
  readonly process: string;
  readonly group: string;
  readonly key: Key;
  /** The committed offset, or −1 if there is none or the type is `invoke`. */
  readonly offset: number;
}

/**
 * An event of the run's only admin client: either an attempt to change a setting, or a read of the setting at the end of the
 * run.
 */
export interface SettingChanged {
  readonly op: 'setting';
  readonly type: 'invoke' | 'ok' | 'fail' | 'info' | 'read';
  readonly process: string;
  readonly name: string;
  readonly value: string;
}

/** A producer id was issued to a non-transactional producer. */
export interface ProducerIdGiven {
  readonly op: 'producer-id';
  readonly process: string;
  readonly id: number;
}

/** The topic operations that the workload grants and revokes through ACLs. */
export type Right = 'READ' | 'WRITE' | 'DESCRIBE';

/**
 * One request from the guest user to one broker. `served` means that the request was authorized, and `refused` means that it
 * failed with an authorization error.
 */
export interface RightUsed {
  readonly op: 'right';
  readonly type: 'invoke' | 'served' | 'refused' | 'info';
  readonly process: string;
  readonly nodeId: number;
  readonly right: Right;
}

/** The administrator has set the final ACLs. */
export interface RightsSettled {
  readonly op: 'rights-settled';
  readonly process: string;
  readonly rights: readonly Right[];
}

/** A broker responded to an unauthenticated client. */
export interface Intruded {
  readonly op: 'intruded';
  readonly process: string;
  readonly request: string;
}

/** An unexpected response or error, which cannot be explained by any injected fault. */
export interface Unexpected {
  readonly op: 'unexpected';
  readonly process: string;
  readonly error: string;
}

export type HistoryEvent =
  | SendInvoked
  | SendAcknowledged
  | SendEnded
  | Assigned
  | Polled
  | TransactionEnded
  | Copied
  | ReadFailed
  | Trimmed
  | Doomed
  | EndRequested
  | EndReturned
  | EpochEndRequested
  | EpochEndReturned
  | Committed
  | Owned
  | GroupCommitted
  | GroupRead
  | SettingChanged
  | ProducerIdGiven
  | RightUsed
  | RightsSettled
  | Intruded
  | Unexpected;

export interface History {
  /**
   * The idempotent producers, whose records must be written once and in order. Other producers' retries may create duplicates.
   */
  readonly idempotent: ReadonlySet<string>;
  /** True if the cluster was allowed to lose acknowledged records, so that only violations unrelated to loss are reported. */
  readonly isLossy?: boolean;
  /**
   * True if corrupt leader epochs were repaired on a partition's only replica. In that case, a record's leader epoch may have
   * changed since the record was read (B3).
   */
  readonly hasRepairedEpochs?: boolean;
  readonly events: readonly HistoryEvent[];
}

/** Serializes a history for a failure report: a line with the idempotent producers, then one event per line. */
export function* historyLines({ idempotent, events }: History): Generator<string> {
  yield JSON.stringify({ idempotent: [...idempotent] });
  for (const event of events) yield JSON.stringify(event);
}
