/**
 * Warns a small broker whose allocator keeps the memory of freed buffers.
 *
 * By default, glibc serves large buffers from a heap that hardly ever shrinks, and that V8 cannot use for objects. A burst of
 * large requests, followed by the creation of thousands of partitions, then needs the memory of both. A fixed threshold gives
 * each large buffer its own mapping, which costs page faults. The launcher sets it where Node can replace its process.
 */
import { formatAmount } from '@jackdaw/base';

const maxSmallBytes = 512 * 1024 * 1024;

export function allocatorWarnings(memoryBytes: number, { platform, env }: Pick<NodeJS.Process, 'platform' | 'env'>): string[] {
  if (platform !== 'linux' || memoryBytes > maxSmallBytes || env['MALLOC_MMAP_THRESHOLD_'] !== undefined) return [];
  return [
    `this broker has only ${formatAmount(memoryBytes, 'bytes')}, and may run out of memory if the allocator keeps ` +
      'freed buffers. Start it with the environment variable MALLOC_MMAP_THRESHOLD_=131072',
  ];
}
