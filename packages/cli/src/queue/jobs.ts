/** What the commands for a queue's jobs share. */
import {
  explainUnchanged,
  JobAdmin,
  searchedFinishedJobs,
  type Cluster,
  type JobAction,
  type QueueJob,
  withSender,
} from '@jackdaw/client';
import type { Argv } from 'yargs';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import { shellQuote } from '../invocation.ts';

export function withJobArgs(yargs: Argv<GlobalArgs>): Argv<GlobalArgs & { name: string; id: string }> {
  return yargs
    .positional('name', { type: 'string', demandOption: true, describe: 'The queue' })
    .positional('id', { type: 'string', demandOption: true, describe: "The job's id" });
}

export async function openJobs(context: Context, queue: string): Promise<{ cluster: Cluster; jobs: JobAdmin }> {
  const cluster = await context.connect({ withCodecs: true });
  return { cluster, jobs: new JobAdmin(cluster, queue, { send: (record) => withSender(cluster, (send) => send(record)) }) };
}

/** Returns the job that the action would apply to if there is one, and otherwise the newest with this id. */
export async function expectJob(jobs: JobAdmin, queue: string, id: string, action?: JobAction): Promise<QueueJob> {
  const job = (action && (await jobs.findToAlter(action, id))) ?? (await jobs.find(id));
  if (job !== null) return job;
  const message = `queue "${queue}" has no job "${id}", unless it finished more than ${searchedFinishedJobs} jobs ago`;
  throw new CommandError('UNKNOWN_JOB', message, { hint: `see \`jackdaw queue jobs ${shellQuote(queue)}\`` });
}

export function unchangedError(action: JobAction, { id, state }: QueueJob): CommandError {
  return new CommandError('INVALID_JOB_STATE', `cannot ${action} "${id}": ${explainUnchanged(action, state)}`);
}

/** Applies the action to exactly this job, and throws if the job has moved on. */
export async function alterJob(jobs: JobAdmin, action: JobAction, job: QueueJob): Promise<void> {
  if (await jobs.alterAt(action, job.record)) return;
  const reason = (await jobs.explainUnchanged(action, job)) ?? explainUnchanged(action, job.state);
  throw new CommandError('INVALID_JOB_STATE', `cannot ${action} "${job.id}": ${reason}`);
}

export function positionOf({ record: { topic, partition, offset } }: QueueJob): string {
  return `${topic} ${partition}:${offset}`;
}

/** Returns null for a missing timestamp, or one beyond the range of dates. */
export function timeOf(timestamp: number | null): string | null {
  return timestamp === null || timestamp < 0 ? null : new Date(timestamp).toJSON();
}

/** Returns a text such as "3 waiting and 1 delayed job(s)". */
export function describeCounts(
  counts: Readonly<Record<'waiting' | 'delayed' | 'repeating' | 'dead', number | null>>,
  scope: Readonly<Record<'repeating' | 'dead', boolean>>,
): string {
  const states = ['waiting', 'delayed', ...(['repeating', 'dead'] as const).filter((state) => scope[state])] as const;
  const parts = states.map((state) => `${counts[state] ?? 'an unknown number of'} ${state}`);
  return `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)} job(s)`;
}
