/**
 * The benchmark's side of the IPC channel to the probe inside a broker (broker-probe.ts). Responses are matched to requests by
 * id.
 */
import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { BenchError } from '../run/bench-error.ts';
import type { TurnReport } from './turn-recorder.ts';

export const probeFile = fileURLToPath(new URL('./broker-probe.js', import.meta.url));

export type ProbeRequest =
  | { readonly id: number; readonly ask: 'begin'; readonly isProfiled: boolean; readonly everyMs: number }
  /** `profileName` is the path for the profile files, without an extension. */
  | { readonly id: number; readonly ask: 'end'; readonly profileName: string };

export interface ProbeReport {
  readonly turns: TurnReport;
  /** The broker's memory usage in bytes. */
  readonly heap: { readonly heapUsed: number; readonly external: number; readonly arrayBuffers: number };
  /** The paths of the profile files that were written. */
  readonly profiles: readonly string[];
}

export interface ProbeResponse {
  readonly id: number;
  readonly report?: ProbeReport;
  readonly error?: string;
}

const responseTimeoutMs = 60_000;
let nextId = 1;

/** Starts a measurement in the broker. `everyMs` is the event-loop sampling interval. */
export async function beginProbe(child: ChildProcess, { isProfiled = false, everyMs = 10 } = {}): Promise<void> {
  await sendRequest(child, { id: nextId++, ask: 'begin', isProfiled, everyMs });
}

export async function endProbe(child: ChildProcess, profileName: string): Promise<ProbeReport> {
  const { report } = await sendRequest(child, { id: nextId++, ask: 'end', profileName });
  if (report === undefined) throw new BenchError('a probe has not reported');
  return report;
}

function sendRequest(child: ChildProcess, request: ProbeRequest): Promise<ProbeResponse> {
  return new Promise((resolve, reject) => {
    const settle = (): void => {
      clearTimeout(timer);
      child.off('message', onMessage);
      child.off('exit', onExit);
    };
    const onExit = (): void => {
      settle();
      reject(new BenchError('a broker ended while it was measured'));
    };
    const onMessage = (response: ProbeResponse): void => {
      if (response.id !== request.id) return;
      settle();
      if (response.error === undefined) resolve(response);
      else reject(new BenchError(`the probe in a broker: ${response.error}`));
    };
    const timer = setTimeout(() => {
      settle();
      reject(new BenchError(`the probe in a broker has not answered within ${responseTimeoutMs} ms`));
    }, responseTimeoutMs);
    child.on('message', onMessage);
    child.on('exit', onExit);
    child.send(request);
  });
}
