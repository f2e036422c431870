/**
 * Formats failures for the user: an `error: CODE: text` line, an optional `hint:` line, and an exit code.
 *
 * Exit codes: 0 success, 1 the operation failed, 2 usage error, 3 cannot connect, 4 partial failure, 5 the cluster differs from
 * the files, 130 interrupted by Ctrl-C or a signal. Commands throw the errors defined here or let client errors propagate, and
 * `run` formats them with `describeFailure`.
 */
import type { QueueError } from '@jackdaw/client';

export const exitCodes = { done: 0, failed: 1, usage: 2, unreachable: 3, partial: 4, drift: 5, interrupted: 130 } as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** Thrown for an invalid command line, before the operation is attempted. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly hint: string | undefined;

  constructor(message: string, hint?: string) {
    super(message);
    this.hint = hint;
  }
}

/** Thrown when a required name is missing from the command line. The error output ends with an example of the command. */
export class MissingName extends UsageError {
  constructor(kind: string) {
    super(`no ${kind} specified`);
  }
}

/** A failure detected by the command itself. `code` is an upper-case identifier. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly code: string;
  readonly hint: string | undefined;
  readonly exitCode: ExitCode;

  constructor(code: string, message: string, options: { hint?: string; exitCode?: ExitCode; cause?: unknown } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.hint = options.hint;
    this.exitCode = options.exitCode ?? exitCodes.failed;
  }
}

export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly hint: string | undefined;
  readonly exitCode: ExitCode;
}

/**
 * Maps an error to its code, message, hint and exit code. Client errors are recognized by name (see the client's errors.ts).
 * Hints quote commands in backticks, which are expanded with the user's connection options before printing.
 */
export function describeFailure(error: unknown): Failure {
  if (error instanceof UsageError) return { code: 'USAGE', message: error.message, hint: error.hint, exitCode: exitCodes.usage };
  if (error instanceof CommandError)
    return { code: error.code, message: error.message, hint: error.hint, exitCode: error.exitCode };
  if (!(error instanceof Error)) return { code: 'INTERNAL', message: String(error), hint: undefined, exitCode: exitCodes.failed };
  switch (error.name) {
    case 'KafkaError':
      return describeKafkaError(error);
    case 'QueueError':
      return describeQueueError(error as QueueError);
    case 'OffsetChangeError': {
      const failure = describeOther(error);
      return { ...failure, hint: offsetChangeHints.get(failure.code) };
    }
    case 'ConnectionError':
      return { code: 'CANNOT_CONNECT', message: error.message, hint: connectHint, exitCode: exitCodes.unreachable };
    case 'ClientSecurityError':
      return describeFailure(new UsageError(error.message));
    case 'HttpError': {
      const hint = outageHint(error.message) ?? providerHint;
      return { code: 'IDENTITY_PROVIDER', message: error.message, hint, exitCode: exitCodes.failed };
    }
    case 'TimeoutError':
      return describeTimeout(error);
    case 'UnsupportedError':
      return {
        code: 'UNSUPPORTED',
        message: error.message,
        hint: "this command needs Jackdaw's brokers, or a newer version of Apache Kafka",
        exitCode: exitCodes.failed,
      };
    default:
      return describeOther(error);
  }
}

function describeKafkaError(error: Error): Failure {
  const code = 'codeName' in error && typeof error.codeName === 'string' ? error.codeName : 'KAFKA';
  return { code, message: error.message, hint: hints.get(code), exitCode: exitCodes.failed };
}

function describeQueueError({ code, message, hint, isPartial, cause }: QueueError): Failure {
  if (code !== 'FAILED') return { code, message, hint, exitCode: code === 'USAGE' ? exitCodes.usage : exitCodes.failed };
  const failure = describeFailure(cause);
  return { code: failure.code, message, hint: hint ?? failure.hint, exitCode: isPartial ? exitCodes.partial : failure.exitCode };
}

function describeTimeout(error: Error): Failure {
  const neverConnected = error.cause instanceof Error && error.cause.name === 'ConnectionError';
  return {
    code: neverConnected ? 'CANNOT_CONNECT' : 'TIMEOUT',
    message: error.message,
    hint: neverConnected ? connectHint : 'increase --timeout, or check `jackdaw cluster health`',
    exitCode: neverConnected ? exitCodes.unreachable : exitCodes.failed,
  };
}

function describeOther(error: Error): Failure {
  if (error instanceof RangeError) return { code: 'USAGE', message: error.message, hint: undefined, exitCode: exitCodes.usage };
  const code = 'code' in error && typeof error.code === 'string' ? error.code : 'INTERNAL';
  const hint = code === 'INTERNAL' ? 'this looks like a bug; run again with -v for a stack trace' : undefined;
  return { code, message: error.message, hint, exitCode: exitCodes.failed };
}

const connectHint =
  'is a broker running there? name another with --bootstrap-server, try `jackdaw doctor`, or start one with `jackdaw dev up`';

const providerHint =
  "check the provider's URL and the client's credentials; for a private CA, set ssl.truststore.location in sasl.jaas.config";

/** Returns a hint if a request to the identity provider failed for a reason other than the provider's settings. */
export function outageHint(message: string): string | null {
  if (/(responded with status|answered) (429|5\d\d)\b/.test(message))
    return 'the identity provider is unavailable or overloaded; try again later';
  if (!/through the proxy|(responded with status|answered) 407/.test(message) || /certificate/i.test(message)) return null;
  return 'check jackdaw.http.proxy, and that the proxy is running and allows connections to the identity provider';
}

const authorizationHint = "ask an administrator for the required ACL; the broker's log names the denied operation";

/** Hints for common Kafka error codes. */
const hints: ReadonlyMap<string, string> = new Map([
  ['TOPIC_ALREADY_EXISTS', 'use --if-not-exists to accept an existing topic'],
  ['UNKNOWN_TOPIC_OR_PARTITION', 'see `jackdaw topic list`, or create it with `jackdaw topic create NAME`'],
  ['INVALID_REPLICATION_FACTOR', 'see `jackdaw broker list` for the available brokers'],
  ['INVALID_PARTITIONS', 'the number of partitions can only be increased'],
  ['GROUP_ID_NOT_FOUND', 'see `jackdaw group list`'],
  ['NON_EMPTY_GROUP', "stop the group's members first"],
  ['UNKNOWN_MEMBER_ID', 'the group has active members; stop them first'],
  ['ELIGIBLE_LEADERS_NOT_AVAILABLE', 'start a broker that has a replica of the partition; see `jackdaw topic describe`'],
  ['PREFERRED_LEADER_NOT_AVAILABLE', 'the preferred replica is down, out of sync or unreachable; see `jackdaw topic describe`'],
  ['NOT_ENOUGH_REPLICAS', 'too few replicas are in sync; see `jackdaw topic describe`'],
  ['SASL_AUTHENTICATION_FAILED', 'check sasl.jaas.config in the file given with --command-config'],
  ['CLUSTER_AUTHORIZATION_FAILED', authorizationHint],
  ['TOPIC_AUTHORIZATION_FAILED', authorizationHint],
  ['GROUP_AUTHORIZATION_FAILED', authorizationHint],
  ['TRANSACTIONAL_ID_AUTHORIZATION_FAILED', authorizationHint],
  ['SECURITY_DISABLED', 'set authorizer.class.name=StandardAuthorizer and super.users on all brokers'],
]);

const stopMembersHint =
  "stop the group's members first, and whatever restarts them; a member that crashed stays until its session times out";
export const activeGroupHint = "for a consumer group, add --live; otherwise stop the group's members, and whatever restarts them";

const offsetChangeHints: ReadonlyMap<string, string> = new Map([
  ['NON_EMPTY_GROUP', activeGroupHint],
  ['MUST_STOP', stopMembersHint],
  ['STANDALONE_CONSUMER', 'stop that client first, and whatever restarts it; nothing was changed'],
  ['UNCOMMITTED_PARTITIONS', 'add --uncommitted earliest or --uncommitted latest, or include them in a reset'],
  ['NO_OFFSET', 'use --to-earliest or --to-latest'],
  ['SHARE_GROUP', 'see `jackdaw queue --help` for its dead letters'],
  ['OPEN_TRANSACTION', 'wait for it to end, or abort it; `jackdaw transaction list --state Ongoing` shows it'],
  ['TOO_MANY_RECORDS', 'skip them in several steps, or see `jackdaw group reset-offsets --help`'],
]);

/** Formats a failure as lines for stderr. */
export function failureLines(failure: Failure): string[] {
  const lines = [`error: ${failure.code}: ${failure.message}`];
  if (failure.hint !== undefined) lines.push(`hint: ${failure.hint}`);
  return lines;
}
