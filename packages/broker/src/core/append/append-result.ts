/** The outcome of an append. A partition's result is created first, and filled in as its batch is appended and replicated. */
import { ErrorCode, type RecordError } from '@jackdaw/protocol';

export interface TopicResult {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly PartitionResult[];
}

/** Shows whether a batch has been appended or rejected. While it is neither, it is waiting for its transaction coordinator. */
export type AppendProgress = Readonly<Pick<PartitionResult, 'errorCode' | 'lastOffset'>>;

const noRecordErrors: readonly RecordError[] = [];

export class PartitionResult {
  readonly index: number;
  errorCode: ErrorCode = ErrorCode.NONE;
  /** If the message is null, clients show their default text for the error code. */
  errorMessage: string | null = null;
  baseOffset = -1;
  logAppendTimeMs = -1;
  logStartOffset = -1;
  recordErrors = noRecordErrors;
  /** The offset of the batch's last record once it is in the log, and −1 before. A later failure does not reset it. */
  lastOffset = -1;

  constructor(index: number) {
    this.index = index;
  }

  /** Replaces an error with the response of the broker that has stored the batch instead. */
  succeed(stored: Pick<PartitionResult, 'baseOffset' | 'logAppendTimeMs' | 'logStartOffset'>): void {
    this.errorCode = ErrorCode.NONE;
    this.errorMessage = null;
    this.baseOffset = stored.baseOffset;
    this.logAppendTimeMs = stored.logAppendTimeMs;
    this.logStartOffset = stored.logStartOffset;
  }

  fail(errorCode: ErrorCode, errorMessage: string | null = null): void {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
    this.baseOffset = -1;
    this.logAppendTimeMs = -1;
    this.logStartOffset = -1;
    this.recordErrors = noRecordErrors;
  }
}

export function hasError({ partitions }: TopicResult): boolean {
  return partitions.some(({ errorCode }) => errorCode !== ErrorCode.NONE);
}
