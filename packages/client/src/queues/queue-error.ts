/** A failure to create or manage a queue, with its remedy. The CLI and `jackdaw/queue` each print the remedy in their own way. */
import { shareAcrossCopies } from '@jackdaw/base';

export interface QueueErrorOptions extends ErrorOptions {
  /** The remedy. It may quote `jackdaw` commands in backticks. */
  readonly hint?: string | undefined;
  /** True if some of the queue's parts were created before the failure. */
  readonly isPartial?: boolean;
}

export class QueueError extends Error {
  override readonly name = 'QueueError';
  /** `FAILED` means that the cause has the details. */
  readonly code: 'USAGE' | 'UNSUPPORTED' | 'UNKNOWN_QUEUE' | 'QUEUE_CONFLICT' | 'FAILED';
  readonly hint: string | undefined;
  readonly isPartial: boolean;

  constructor(code: QueueError['code'], message: string, options: QueueErrorOptions = {}) {
    super(message, options);
    this.code = code;
    this.hint = options.hint;
    this.isPartial = options.isPartial ?? false;
  }
}

shareAcrossCopies(QueueError, 'QueueError');

export function unknownQueue(name: string): QueueError {
  const quoted = /^[\w.-]+$/.test(name) ? name : 'NAME';
  return new QueueError('UNKNOWN_QUEUE', `queue "${name}" does not exist`, {
    hint: `see \`jackdaw queue status\`, or create it with \`jackdaw queue create ${quoted}\``,
  });
}

/** `what` is the subject of the sentence, such as "pausing a queue". */
export function needsJackdaw(what: string): QueueError {
  return new QueueError('UNSUPPORTED', `${what} needs Jackdaw, but the cluster runs Apache Kafka`);
}

/** Appends the remedy of a QueueError to its message, for programs, which print only that. Rethrows other errors unchanged. */
export function throwWithHint(error: unknown): never {
  if (!(error instanceof QueueError)) throw error;
  const message = error.hint === undefined ? error.message : `${error.message}\nhint: ${error.hint}`;
  throw new QueueError(error.code, message, { isPartial: error.isPartial, ...('cause' in error && { cause: error.cause }) });
}
