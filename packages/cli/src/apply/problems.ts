/** The errors in the files of `jackdaw apply`. They are collected, so that one run reports all of them. */
import { describeFailure, type Failure } from '../failure.ts';

export interface Location {
  readonly file: string;
  readonly line: number;
}

export interface Problem extends Failure {
  /** Null if the files do not name the resource, as when it is pruned. */
  readonly at: Location | null;
}

/** `subject` names the resource, and is added unless the error's message already begins with it. */
export function problemOf(at: Location | null, error: unknown, subject = ''): Problem {
  const failure = describeFailure(error);
  return { ...failure, at, message: failure.message.startsWith(subject) ? failure.message : `${subject}: ${failure.message}` };
}

export function locationText({ file, line }: Location): string {
  return `${file}:${line}`;
}

/** Whether a request got no response. The files are then not at fault, and a change may or may not have been made. */
export function isOutage(error: unknown): boolean {
  return ['CANNOT_CONNECT', 'TIMEOUT', 'REQUEST_TIMED_OUT'].includes(describeFailure(error).code);
}

/** Whether the brokers or the schema registry rejected a request because of the user's ACLs. */
export function isForbidden(error: unknown): boolean {
  return /_AUTHORIZATION_FAILED$|^NOT_ALLOWED$|^REGISTRY_403/.test(describeFailure(error).code);
}
