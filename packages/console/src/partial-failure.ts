/**
 * Reports a change to several partitions or topics that the brokers applied only in part.
 */
import { abridged } from '@jackdaw/base';
import { KafkaError, type Outcome } from '@jackdaw/client';
import { unavailable } from '@jackdaw/http';

const maxNamed = 10;

/**
 * Throws the first error among the outcomes, if there is one. If some partitions or topics succeeded, the message lists them.
 * `done` is a phrase such as "partitions were reset".
 */
export function expectAllApplied(outcomes: readonly Outcome[], done: string): void {
  const failed = outcomes.filter(({ error }) => error !== undefined);
  const error = failed[0]?.error;
  if (error === undefined) return;
  const applied = outcomes.filter((outcome) => outcome.error === undefined);
  if (applied.length === 0) throw error;
  const progress = `${applied.length} of ${outcomes.length} ${done} (${namesOf(applied)})`;
  throw new KafkaError(error.code, `${progress}, but not ${namesOf(failed)}: ${error.message}`);
}

/** Adds what has already been done to the error of a later step. */
export function withProgress(error: unknown, progress: string): unknown {
  if (error instanceof KafkaError) return new KafkaError(error.code, `${error.message} (${progress})`);
  return error instanceof Error ? unavailable(`${error.message} (${progress})`) : error;
}

function namesOf(outcomes: readonly Outcome[]): string {
  const names = outcomes.map(({ name }) => name);
  return abridged(names, maxNamed);
}
