/**
 * Stops a node that has just formed a cluster alone, if another cluster calls it as its voter.
 *
 * The first broker of a cluster that has grown still has a lone broker's config. With a new disk, it forms a second cluster at
 * the address that clients bootstrap from. The real cluster keeps calling it, with the directory id of the lost disk. That id
 * tells the clusters apart even if the config gives both the same cluster id.
 */
import { join } from 'node:path';
import { utf8Decode, utf8Encode, type Clock } from '@jackdaw/base';
import { readSmallFile, replaceFileNow, StorageError, type Fs } from '@jackdaw/log';
import type { RaftStatus } from '@jackdaw/raft';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { RpcHeaders } from '../../runtime/rpc/rpc-network.ts';
import { ForeignQuorumError } from './foreign-quorum.ts';
import { quorumDirectory } from './missing-metadata.ts';
import { voterCallOf } from './raft-transport.ts';

/** A file in the quorum's directory, with the caller's address. It keeps a restart from bringing the second cluster back. */
const markerFile = 'second-cluster';
/** A cluster that has run for longer is in use, and must not be stopped by a forgotten node that is switched on again. */
export const justFormedMs = 24 * 3_600_000;
const unknownAddress = 'HOST:PORT';

type QuorumStatus = Pick<RaftStatus, 'id' | 'directoryId' | 'lastIndex' | 'voters'>;

export class SecondClusterCheck {
  readonly #status: () => QuorumStatus;
  readonly #clock: Clock;
  /** The monotonic time until which this node's cluster counts as just formed. */
  readonly #untilMs: number;

  /** Construct it before the quorum starts. */
  constructor(status: () => QuorumStatus, clock: Clock) {
    this.#status = status;
    this.#clock = clock;
    this.#untilMs = status().lastIndex === 0 && isOnlyVoter(status()) ? clock.monotonicMs() + justFormedMs : -Infinity;
  }

  /** Returns the caller's address if a Raft stream with these headers shows that this node must stop, and otherwise null. */
  check(headers: RpcHeaders): string | null {
    const call = voterCallOf(headers);
    if (call === null || this.#clock.monotonicMs() >= this.#untilMs) return null;
    const own = this.#status();
    const isForLostDisk = call.voterId === own.id && call.directoryId !== own.directoryId;
    return isForLostDisk && isOnlyVoter(own) ? safeAddress(call.callerAddress) : null;
  }
}

export function secondClusterError(config: BrokerConfig, callerAddress: string): ForeignQuorumError {
  const directories = [...new Set([...config.logDirs, config.metadataLogDir])].join(' and ');
  return new ForeignQuorumError(
    `node ${config.nodeId} started with empty directories and formed a new cluster, ` +
      `but it is a voter of the cluster at ${callerAddress}`,
    `mount its former disk. If that is lost, move everything out of ${directories}, and start the node with ` +
      `\`--join ${callerAddress}\`. Keep the moved files if clients have written to it. To keep the new cluster instead, stop ` +
      `the other one, and remove ${markerPath(config)}`,
  );
}

/** Throws StorageError. */
export function markSecondCluster(fs: Fs, config: BrokerConfig, callerAddress: string): void {
  replaceFileNow(fs, markerPath(config), utf8Encode(callerAddress));
}

/** Throws ForeignQuorumError if this node has learned that it formed a second cluster. */
export function expectNoSecondCluster(fs: Fs, config: BrokerConfig): void {
  try {
    const bytes = readSmallFile(fs, markerPath(config));
    if (bytes !== null) throw secondClusterError(config, safeAddress(utf8Decode(bytes)));
  } catch (error) {
    // A failed disk is reported when it is opened.
    if (!(error instanceof StorageError)) throw error;
  }
}

function markerPath(config: BrokerConfig): string {
  return join(quorumDirectory(config), markerFile);
}

function isOnlyVoter({ id, voters }: QuorumStatus): boolean {
  return voters.length === 1 && voters[0]?.id === id;
}

/** The address comes from another node, and ends up in a command that is suggested to the operator. */
function safeAddress(address: string): string {
  return /^[\w.:[\]-]{1,300}$/.test(address) ? address : unknownAddress;
}
