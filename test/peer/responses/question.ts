/**
 * Defines a test request, which is sent to both clusters in every version that both support.
 */
import type { MessageSchema } from '@jackdaw/protocol';
import type { Side } from './side.ts';

export interface Question {
  readonly request: MessageSchema;
  /** Describes the case. Unique within the API. */
  readonly label: string;
  readonly body: (side: Side) => unknown;
  readonly to: (side: Side) => number;
  /** The range of versions in which the request is meaningful. */
  readonly versions: readonly [first: number, last: number];
  /** The request is retried until its response satisfies this predicate or a timeout expires. */
  readonly until: (response: unknown) => boolean;
  /** The names of fields to ignore at any depth of the response. */
  readonly without: readonly string[];
}

export interface QuestionOptions {
  /** The broker to send the request to. Defaults to broker 1. */
  readonly to?: number | 'coordinator' | 'transactionCoordinator';
  readonly versions?: readonly [first: number, last: number];
  readonly until?: Question['until'];
  readonly without?: readonly string[];
}

/** Creates a test request. The body can be a function of the cluster, for ids that differ between clusters. */
export function question<B, D>(
  request: MessageSchema<B, D>,
  [label, body]: readonly [label: string, body: D | ((side: Side) => D)],
  { to = 1, versions = [0, 99], until = () => true, without = [] }: QuestionOptions = {},
): Question {
  const bodyOf = typeof body === 'function' ? (body as (side: Side) => D) : (): D => body;
  return { request, label, body: bodyOf, to: (side) => (typeof to === 'number' ? to : side[to]), versions, until, without };
}
