/**
 * Deletes the data of development brokers, but never while a broker uses it.
 *
 * The state file may have lost track of a running broker, or the user may have started one on the directory with `server start`.
 * The check therefore relies on the broker's own directory lock.
 */
import { randomUUID } from 'node:crypto';
import { removeFile, removeTree, retryIfDenied } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';
import type { DevBroker } from './state-format.ts';
import { changeState, expectBroker, expectState } from './state.ts';

/** Deletes the brokers' data and logs. If any of them is still running, it throws and deletes nothing. */
export async function removeBrokerData(brokers: readonly DevBroker[]): Promise<void> {
  for (const broker of brokers) await expectDataUnused(broker);
  for (const { dataDir, logFile } of brokers) {
    retryIfDenied(() => removeTree(dataDir));
    retryIfDenied(() => removeFile(logFile));
  }
}

/** Removes a stopped broker from the state file and deletes its data and log. */
export async function forgetBroker(directory: string, id: number): Promise<void> {
  const forgotten = expectBroker(expectState(directory), id);
  await expectDataUnused(forgotten);
  changeState(directory, (state) => ({
    ...state,
    hasChanged: true,
    brokers: state.brokers.filter((broker) => broker.id !== id),
  }));
  await removeBrokerData([forgotten]);
}

async function expectDataUnused({ id, dataDir }: DevBroker): Promise<void> {
  const { lockDirectory, NodeFs, StorageError, systemProcesses } = await import('@jackdaw/log');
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
