/** Sizes a broker's limits from its memory and its configuration. */
import { formatAmount, Limits } from '@jackdaw/base';
import type { ConfigView } from '@jackdaw/metadata';
import type { Platform } from './platform.ts';

const mebibyte = 1024 * 1024;
/** The least memory that a broker should have. The process itself takes about half of it. */
const minMemoryBytes = 256 * mebibyte;
/** The least memory with the API port, whose schemas are parsed in a second process and converted in a thread. */
const minApiMemoryBytes = 512 * mebibyte;
/** What the process and its ordinary buffers take under load. */
const loadedProcessBytes = 160 * mebibyte;
const validationThreadBytes = 32 * mebibyte;
const dedupeBufferKey = 'log.cleaner.dedupe.buffer.size';
/** Kafka has the same cap. Half of the memory is a second one, because a failed allocation would recur after every restart. */
const maxDedupeBufferBytes = 2 ** 31 - 1;
/**
 * The memory that a broker needs for each byte of its largest batch. A batch is copied several times when it is received,
 * decompressed, rewritten, replicated and read over HTTP.
 */
const memoryPerBatchByte = 10;

export function limitsOf(view: ConfigView, platform: Pick<Platform, 'clock' | 'memoryLimitBytes' | 'heapLimitBytes'>): Limits {
  const { clock, memoryLimitBytes: memoryBytes, heapLimitBytes: heapBytes } = platform;
  return new Limits({ clock, memoryBytes, heapBytes, setting: view.limitSetting });
}

/** Returns the size of the log cleaner's key map. Its default shrinks below 1 GiB, where the process needs most of the rest. */
export function dedupeBufferBytes(view: ConfigView, memoryBytes: number): number {
  const bytes = view.number(dedupeBufferKey);
  if (view.isSetByName(dedupeBufferKey)) return Math.min(bytes, maxDedupeBufferBytes, Math.floor(memoryBytes / 2));
  return Math.min(bytes, Math.floor(Math.max(memoryBytes / 16, (memoryBytes - 512 * mebibyte) / 4)));
}

/** Returns a warning for each setting or feature for which the broker has too little memory. */
export function memoryWarningsOf(limits: Limits, view: ConfigView): string[] {
  const { memoryBytes } = limits;
  const configuredBytes = view.number('jackdaw.memory.bytes');
  const has = `the broker may use ${size(memoryBytes)} of memory`;
  const remedy = configuredBytes === memoryBytes ? 'raise jackdaw.memory.bytes' : "raise the container's limit or ulimit -d";
  const warnings: string[] = [];
  if (configuredBytes > memoryBytes)
    warnings.push(`${has}, but jackdaw.memory.bytes is ${size(configuredBytes)}: lower it, or ${remedy}`);
  if (memoryBytes < minMemoryBytes)
    return [...warnings, `${has}, but needs at least ${size(minMemoryBytes)} under load: ${remedy}`];
  const ceilingBytes = limits.valueOf('batchBytes');
  if (ceilingBytes * memoryPerBatchByte > memoryBytes) {
    const needs = `concurrent batches of ${ceilingBytes} bytes can need ${size(ceilingBytes * memoryPerBatchByte)}`;
    warnings.push(`${has}, but ${needs}: lower jackdaw.max.batch.bytes, or ${remedy}`);
  }
  const allocations = configuredAllocations(limits, view);
  const neededBytes = [...allocations.values()].reduce((sum, bytes) => sum + bytes, loadedProcessBytes);
  if (neededBytes > memoryBytes) {
    const settings = [...allocations].map(([key, bytes]) => `${key} (${size(bytes)})`).join(' and ');
    warnings.push(`${has}, but can need ${size(neededBytes)} with ${settings}: lower or remove that, or ${remedy}`);
  }
  if (memoryBytes < minApiMemoryBytes && view.number('schema.registry.port') >= 0) {
    const needs = `needs ${size(minApiMemoryBytes)} to serve the schema registry and the HTTP gateway under load`;
    warnings.push(`${has}, but ${needs}: set schema.registry.port=-1, or ${remedy}`);
  }
  return warnings;
}

/** Returns the memory that each explicit setting lets the broker allocate, whatever memory it has. */
function configuredAllocations(limits: Limits, view: ConfigView): Map<string, number> {
  const allocations = limits.configuredPools();
  const isCleanerSized = view.isSetByName(dedupeBufferKey) && view.boolean('log.cleaner.enable');
  if (isCleanerSized) allocations.set(dedupeBufferKey, view.number(dedupeBufferKey));
  const threads = view.number('jackdaw.validation.threads');
  if (threads > 0) allocations.set('jackdaw.validation.threads', threads * validationThreadBytes);
  return allocations;
}

function size(bytes: number): string {
  return formatAmount(bytes, 'bytes');
}
