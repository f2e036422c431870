/** The metrics of a broker's pools and ceilings. */
import type { Limits } from '@jackdaw/base';
import { gauge, type Family } from '../../runtime/metrics/family.ts';

export function limitFamilies(limits: Limits): Family[] {
  const usage = limits.usage();
  const family = (name: string, help: string, field: 'used' | 'limit'): Family => ({
    name,
    help,
    type: 'gauge',
    samples: () => usage.map((one) => ({ labels: { key: one.key }, value: one[field] })),
  });
  return [
    family('jackdaw_limit_used', 'Use of a limit; for a size, the largest of the last ten minutes', 'used'),
    family('jackdaw_limit_max', 'Value of a limit that applies now', 'limit'),
    gauge('jackdaw_memory_limit_bytes', 'Memory from which the defaults of the limits follow', () => limits.memoryBytes),
  ];
}
