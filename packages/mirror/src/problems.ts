/**
 * Collects the problems of one sync, so that the mirror's status can name everything that is not being copied.
 */
import { errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import type { MirrorProblem } from '@jackdaw/client';
import type { FindingCode } from './finding-codes.ts';
import type { StreamsProblem } from './streams-problems.ts';

/** These kinds are also the codes of findings, by which an operator can accept such a problem for a promotion. */
type ObstacleKind = Extract<
  FindingCode,
  'acl-revoked' | 'companions' | 'group-active' | 'group-config' | 'job-states' | 'transaction'
>;

export type ProblemKind =
  | 'source'
  | 'topic'
  | 'config'
  | 'group'
  | 'acl'
  | 'quota'
  | 'promotion'
  | ObstacleKind
  | StreamsProblem['kind'];

const maxProblems = 1_000;
/** The length limit for a problem's message, which may quote a source error of any length. */
const maxMessageLength = 1_000;

export class Problems {
  readonly #problems: MirrorProblem[] = [];
  readonly #log: (message: string) => void;
  #omitted = 0;

  constructor(log: (message: string) => void) {
    this.#log = log;
  }

  get list(): readonly MirrorProblem[] {
    if (this.#omitted === 0) return this.#problems;
    return [...this.#problems, { kind: 'source', resource: '', message: `${this.#omitted} more problem(s) are not listed` }];
  }

  add(kind: ProblemKind, resource: string, text: string): void {
    if (this.#problems.length === maxProblems) {
      this.#omitted++;
      return;
    }
    const message = text.slice(0, maxMessageLength);
    this.#problems.push({ kind, resource: resource.slice(0, maxMessageLength), message });
    this.#log(message);
  }

  /** Runs one step of a sync. A failure is recorded, prefixed with `what`, and does not prevent the other steps. */
  async attempt(kind: ProblemKind, resource: string, what: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      rethrowIfAssertion(error);
      this.add(kind, resource, `${what}: ${errorMessageOf(error)}`);
    }
  }
}
