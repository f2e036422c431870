/**
 * Summarizes a run's CPU time and allocations by package and by function, over all brokers of a side. For details, open the
 * profiles in Chrome DevTools or speedscope.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

interface Frame {
  readonly functionName: string;
  readonly url: string;
  readonly lineNumber: number;
}

/** The fields of a .cpuprofile file that the summary uses. */
export interface CpuProfile {
  readonly nodes: readonly { readonly id: number; readonly callFrame: Frame }[];
  readonly samples: readonly number[];
  /** The microseconds between consecutive samples. */
  readonly timeDeltas: readonly number[];
}

/** The fields of a .heapprofile file that the summary uses. */
export interface HeapProfile {
  readonly head: HeapNode;
}

interface HeapNode {
  readonly callFrame: Frame;
  /** The bytes allocated by this function, excluding its callees. */
  readonly selfSize: number;
  readonly children: readonly HeapNode[];
}

export interface Share {
  readonly name: string;
  /** A fraction between 0 and 1. */
  readonly share: number;
}

export interface ProfileSummary {
  /** In microseconds for a CPU profile, and in bytes for a heap profile. */
  readonly total: number;
  readonly byPlace: readonly Share[];
  readonly byFunction: readonly Share[];
}

const shownFunctions = { cpu: 20, heap: 8 };
const minShownShare = 0.01;
/** Frames to ignore: idle time, and the inspector's `dispatch`, which is the overhead of starting and stopping a profile. */
const notBusy: ReadonlySet<string> = new Set(['(idle)', 'dispatch']);

/** Returns one summary for each measurement window and side that has profiles in the directory. */
export function profileSummaries(directory: string): string {
  const texts: string[] = [];
  for (const [window, names] of byWindow(readdirSync(directory))) {
    const read = <T>(ending: string): T[] =>
      names.filter((name) => name.endsWith(ending)).map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as T);
    const cpu = summariseCpu(read<CpuProfile>('.cpuprofile'));
    const heap = summariseHeap(read<HeapProfile>('.heapprofile'));
    texts.push(
      `${window}, all nodes: busy ${(cpu.total / 1e6).toFixed(1)} s; ${formatPackageShares(cpu)}`,
      ...linesOf(cpu, shownFunctions.cpu),
      `${window}, all nodes: ${Math.round(heap.total / 2 ** 20)} MB of objects allocated; ${formatPackageShares(heap)}`,
      ...linesOf(heap, shownFunctions.heap),
    );
  }
  return [`Profiles: ${directory}`, ...texts].join('\n');
}

export function summariseCpu(profiles: readonly CpuProfile[]): ProfileSummary {
  const spent = new CostTotals();
  for (const profile of profiles) {
    const frames = new Map(profile.nodes.map(({ id, callFrame }) => [id, callFrame]));
    for (const [i, id] of profile.samples.entries()) {
      const frame = frames.get(id);
      if (frame === undefined || (notBusy.has(frame.functionName) && frame.url === '')) continue;
      spent.add(frame, profile.timeDeltas[i] ?? 0);
    }
  }
  return spent.summary();
}

export function summariseHeap(profiles: readonly HeapProfile[]): ProfileSummary {
  const spent = new CostTotals();
  const waiting = profiles.map(({ head }) => head);
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (node.callFrame.url !== 'node:inspector') spent.add(node.callFrame, node.selfSize);
    waiting.push(...node.children);
  }
  return spent.summary();
}

/** Accumulates CPU time or allocated bytes by package and by function. */
class CostTotals {
  readonly #packages = new Map<string, number>();
  readonly #functions = new Map<string, number>();
  #total = 0;

  add(frame: Frame, amount: number): void {
    if (amount === 0) return;
    const where = `${frame.functionName || '(anonymous)'} ${fileOf(frame)}`.trim();
    this.#total += amount;
    this.#packages.set(packageOf(frame), (this.#packages.get(packageOf(frame)) ?? 0) + amount);
    this.#functions.set(where, (this.#functions.get(where) ?? 0) + amount);
  }

  summary(): ProfileSummary {
    const shares = (sums: ReadonlyMap<string, number>): Share[] =>
      [...sums].map(([name, amount]) => ({ name, share: amount / this.#total })).toSorted((a, b) => b.share - a.share);
    return { total: this.#total, byPlace: shares(this.#packages), byFunction: shares(this.#functions) };
  }
}

/** Groups profile files by measurement window. For example, `P1-jackdaw-node-2.cpuprofile` belongs to `P1-jackdaw`. */
function byWindow(names: readonly string[]): Map<string, string[]> {
  const windows = new Map<string, string[]>();
  for (const name of names.toSorted()) {
    const window = /^(.*)-node-\d+\.(?:cpu|heap)profile$/.exec(name)?.[1];
    if (window !== undefined) windows.set(window, [...(windows.get(window) ?? []), name]);
  }
  return windows;
}

function formatPackageShares({ byPlace }: ProfileSummary): string {
  const shown = byPlace.filter(({ share }) => share >= minShownShare);
  return shown.map(({ name, share }) => `${name} ${(share * 100).toFixed(0)} %`).join(', ');
}

function linesOf({ byFunction }: ProfileSummary, count: number): string[] {
  return byFunction.slice(0, count).map(({ name, share }) => `  ${(share * 100).toFixed(1).padStart(5)} %  ${name}`);
}

/** Returns the package that a function belongs to, or a category such as the garbage collector if it has none. */
function packageOf({ functionName, url }: Frame): string {
  if (functionName.startsWith('(') && url === '') return functionName === '(program)' ? 'system calls and V8' : functionName;
  if (url === '') return 'native functions';
  if (url.startsWith('node:')) return 'node';
  const third = /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(url)?.[1];
  return third ?? /packages\/([a-z]+)\//.exec(url)?.[1] ?? 'other';
}

function fileOf({ url, lineNumber }: Frame): string {
  if (url === '') return '';
  const path = url.startsWith('node:') ? url : url.replace(/^.*\/(?=packages\/|node_modules\/)/, '').replace('/dist/src/', '/');
  return `${path}:${lineNumber + 1}`;
}
