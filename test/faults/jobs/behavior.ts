/** Decides from a job's number how it is added and what happens to it, so that the workers and the checker agree. */

export type Behavior = 'succeeds' | 'is delayed' | 'fails twice' | 'always fails' | 'rejects' | 'crashes';

/** The attempts of a job that always fails. */
export const hopelessAttempts = 2;
/** Both repeat every second. Their data is not a number. */
export const repeatingJobs = { 'by-cron': { cron: '* * * * * *' }, 'by-interval': { every: 1_000 } } as const;
export const repeatMs = 1_000;

export function behaviorOf(job: number): Behavior {
  if (job % 10_000 === 2_500) return 'crashes';
  if (job % 1_000 === 7) return 'rejects';
  if (job % 1_000 === 250) return 'always fails';
  if (job % 200 === 101) return 'fails twice';
  return job % 10 === 3 ? 'is delayed' : 'succeeds';
}

export function idOf(job: number): string {
  return `job-${job}`;
}

/** Runs of four jobs share a key, so that each is already waiting when its predecessor starts. */
export function keyOf(job: number): string {
  return `key-${Math.floor(job / 4) % 499}`;
}
