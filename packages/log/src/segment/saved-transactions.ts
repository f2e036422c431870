/**
 * Saves the transaction indexes of the segments that recovery truncates, so that salvage knows which lost batches were abort
 * markers. They are removed with the other salvage files.
 */
import type { Offset } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { join } from 'node:path';
import { isTransientError, readSmallFile, type Fs } from '../disk/fs.ts';
import { replaceFileNow } from '../files/checkpoint-file.ts';
import {
  offsetOfFileName,
  salvageSuffix,
  segmentFileName,
  transactionChecksumSuffix,
  transactionIndexSuffix,
} from '../files/file-names.ts';
import { decodeTransactionIndex, matchesChecksum, type AbortedTransaction } from './transaction-index-file.ts';

const abortedSuffix = transactionIndexSuffix + salvageSuffix;

/** Saves the transaction index of a segment that is being truncated or dropped, if its checksum is valid. Throws StorageError. */
export function saveTransactionIndex(fs: Fs, directory: string, baseOffset: Offset): void {
  const pathOf = (suffix: string): string => join(directory, segmentFileName(baseOffset, suffix));
  const index = readSmallFile(fs, pathOf(transactionIndexSuffix));
  const checksum = readSmallFile(fs, pathOf(transactionChecksumSuffix));
  if (index === null || checksum === null || !matchesChecksum(crc32c(index), checksum)) return;
  // An earlier recovery already saved the index from before its truncation.
  if (fs.stat(pathOf(abortedSuffix)) !== null) return;
  try {
    replaceFileNow(fs, pathOf(abortedSuffix), index);
  } catch (error) {
    // A full disk must not keep the log from opening. The salvage then reports the transactions as uncertain.
    if (!isTransientError(error)) throw error;
  }
}

/** The entries of the saved transaction indexes, in the order of their markers. */
export function readSavedTransactions(fs: Fs, directory: string): AbortedTransaction[] {
  return fs
    .list(directory)
    .flatMap((name) => {
      const baseOffset = offsetOfFileName(name, abortedSuffix);
      if (baseOffset === null) return [];
      return decodeTransactionIndex(readSmallFile(fs, join(directory, name)) ?? new Uint8Array(0), baseOffset) ?? [];
    })
    .sort((a, b) => a.lastOffset - b.lastOffset);
}
