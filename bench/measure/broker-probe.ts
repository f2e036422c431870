/**
 * A probe that is preloaded into a broker's process with `node --import`. Between a begin and an end message from the
 * benchmark, it measures event-loop turns and garbage collection, and optionally takes CPU and heap profiles.
 *
 * While measuring, it runs one timer, every 10 ms by default. Otherwise it has no overhead. The broker's code is unaware of it.
 */
import { writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import type { ProbeResponse, ProbeRequest } from './probe-link.ts';
import { TurnRecorder, type LongTurn } from './turn-recorder.ts';

const cpuSampleMicros = 500;
const heapSampleBytes = 64 * 1024;

let turns: TurnRecorder | undefined;
let session: Session | undefined;

process.on('message', (request: ProbeRequest) => {
  handleRequest(request).then(
    (response) => process.send?.(response),
    (error: unknown) => process.send?.({ id: request.id, error: String(error) }),
  );
});
// The IPC channel must not keep the broker's process alive.
process.channel?.unref();

async function handleRequest(request: ProbeRequest): Promise<ProbeResponse> {
  if (request.ask === 'begin') {
    if (request.isProfiled) await beginProfile();
    turns = new TurnRecorder(request.everyMs);
    return { id: request.id };
  }
  const report = await turns?.end();
  if (report === undefined) throw new Error('nothing was begun');
  const profiles = session === undefined ? [] : await endProfile(session, request.profileName, report.longest);
  const { heapUsed, external, arrayBuffers } = process.memoryUsage();
  return { id: request.id, report: { turns: report, heap: { heapUsed, external, arrayBuffers }, profiles } };
}

async function beginProfile(): Promise<void> {
  session = new Session();
  session.connect();
  await post(session, 'Profiler.enable');
  await post(session, 'Profiler.setSamplingInterval', { interval: cpuSampleMicros });
  // Include objects that have already been collected, because short-lived allocations cost CPU time too.
  const includes = { includeObjectsCollectedByMajorGC: true, includeObjectsCollectedByMinorGC: true };
  await post(session, 'HeapProfiler.startSampling', { samplingInterval: heapSampleBytes, ...includes });
  await post(session, 'Profiler.start');
}

/**
 * Stops profiling and writes the profiles. A profile does not show turn boundaries, so the longest event-loop turns are written
 * to a separate file, in milliseconds from the profile's start.
 */
async function endProfile(open: Session, name: string, longest: readonly LongTurn[]): Promise<string[]> {
  const cpu = await post(open, 'Profiler.stop');
  const heap = await post(open, 'HeapProfiler.stopSampling');
  open.disconnect();
  session = undefined;
  const files: [string, unknown][] = [
    [`${name}.cpuprofile`, cpu],
    [`${name}.heapprofile`, heap],
  ];
  // Profile timestamps use the `hrtime` clock, in microseconds.
  const { startTime } = (cpu as { profile: { startTime: number } }).profile;
  const beganMs = performance.now() - (Number(process.hrtime.bigint() / 1_000n) - startTime) / 1_000;
  const turnsAt = longest.map(({ sinceMs, untilMs, computingMs }) =>
    [sinceMs - beganMs, untilMs - beganMs, computingMs].map((ms) => Math.round(ms * 10) / 10),
  );
  writeFileSync(`${name}.turns.json`, JSON.stringify(turnsAt));
  return files.map(([file, result]) => {
    writeFileSync(file, JSON.stringify((result as { profile: unknown }).profile));
    return file;
  });
}

function post(open: Session, method: string, parameters: Record<string, unknown> = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    open.post(method, parameters, (error, result) => {
      if (error === null) resolve(result);
      else reject(error);
    });
  });
}
