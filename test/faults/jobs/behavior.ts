/** Decides from a job's number what happens to it, so that the workers and the verifier agree. */

export function behaviorOf(job: number): 'succeeds' | 'is delayed' | 'fails once' | 'rejects' | 'crashes' {
  if (job % 10_000 === 2_500) return 'crashes';
  if (job % 1_000 === 7) return 'rejects';
  if (job % 1_000 === 501) return 'fails once';
  return job % 10 === 3 ? 'is delayed' : 'succeeds';
}
