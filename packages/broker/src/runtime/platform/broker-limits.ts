/** Sizes a broker's limits from its memory and its configuration. */
import { formatAmount, Limits } from '@jackdaw/base';
import type { ConfigView } from '@jackdaw/metadata';
import type { Platform } from './platform.ts';

/** The least memory that a broker should have. The process itself takes about half of it. */
const minMemoryBytes = 256 * 1024 * 1024;
/**
 * The memory that a broker needs for each byte of its largest batch. A batch is copied several times when it is received,
 * decompressed, rewritten, replicated and read over HTTP.
 */
const memoryPerBatchByte = 10;

export function limitsOf(view: ConfigView, platform: Pick<Platform, 'clock' | 'memoryLimitBytes' | 'heapLimitBytes'>): Limits {
  const { clock, memoryLimitBytes: memoryBytes, heapLimitBytes: heapBytes } = platform;
  return new Limits({ clock, memoryBytes, heapBytes, setting: view.limitSetting });
}

/**
 * Returns a warning if the broker has too little memory for its settings, and otherwise null.
 * `configuredBytes` is `jackdaw.memory.bytes`.
 */
export function memoryWarningOf(limits: Limits, configuredBytes = -1): string | null {
  const size = (bytes: number): string => formatAmount(bytes, 'bytes');
  const has = `the broker may use ${size(limits.memoryBytes)} of memory`;
  const remedy =
    configuredBytes === limits.memoryBytes ? 'raise jackdaw.memory.bytes' : "raise the container's limit or ulimit -d";
  if (configuredBytes > limits.memoryBytes)
    return `${has}, but jackdaw.memory.bytes is ${size(configuredBytes)}: lower it, or ${remedy}`;
  if (limits.memoryBytes < minMemoryBytes) return `${has}, but needs at least ${size(minMemoryBytes)} under load: ${remedy}`;
  const ceilingBytes = limits.valueOf('batchBytes');
  const neededBytes = ceilingBytes * memoryPerBatchByte;
  if (neededBytes <= limits.memoryBytes) return null;
  const needs = `concurrent batches of ${ceilingBytes} bytes can need ${size(neededBytes)}`;
  return `${has}, but ${needs}: lower jackdaw.max.batch.bytes, or ${remedy}`;
}
