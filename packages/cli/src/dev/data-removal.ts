/**
 * Deletes the data of development brokers, but never while a broker uses it.
 *
 * The state file may have lost track of a running broker, or the user may have started one on the directory with `server start`.
 * The check therefore relies on the broker's own directory lock.
 */
import { randomUUID } from 'node:crypto';
import { lockDirectory, NodeFs, StorageError, systemProcesses } from '@jackdaw/log';
import { removeFile, removeTree, retryIfDenied } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';
import type { DevBroker } from './state-format.ts';
import { changeState, expectBroker, expectState } from './state.ts';

/** Deletes the brokers' data and logs. If any of them is still running, it throws and deletes nothing. */
export function removeBrokerData(brokers: readonly DevBroker[]): void {
  for (const broker of brokers) expectDataUnused(broker);
  for (const { dataDir, logFile } of brokers) {
    retryIfDenied(() => removeTree(dataDir));
    retryIfDenied(() => removeFile(logFile));
  }
}

/** Removes a stopped broker from the state file and deletes its data and log. */
export function forgetBroker(directory: string, id: number): void {
  const forgotten = expectBroker(expectState(directory), id);
  expectDataUnused(forgotten);
  changeState(directory, (state) => ({
    ...state,
    hasChanged: true,
    brokers: state.brokers.filter((broker) => broker.id !== id),
  }));
  removeBrokerData([forgotten]);
}

function expectDataUnused({ id, dataDir }: DevBroker): void {
  try {
    lockDirectory(new NodeFs(), dataDir, { processes: systemProcesses(), token: randomUUID() }).release();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    // Other errors, such as a missing directory or a full disk, must not prevent the deletion.
    if (error.kind !== 'exists') return;
    throw new CommandError('ALREADY_RUNNING', `broker ${id} is still running, so no data was deleted: ${error.message}`, {
      cause: error,
    });
  }
}
