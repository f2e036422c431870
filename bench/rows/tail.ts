/** The workloads of `npm run bench -- tail`: all of P26, with every round only for the shapes whose tail latency is hardest. */
import type { Workload } from '../run/workload.ts';
import { worksFor } from './table.ts';

const repeated = new Set(['partitions-16', 'partitions-100', 'fast', 'fan-out', 'transactional', 'many-clients', 'backlog']);

export const tailWorks: readonly Workload[] = worksFor('P26').map((work) =>
  repeated.has(work.name) ? work : { ...work, maxRounds: 1 },
);
