/**
 * P10: failover time after SIGKILL of a partition leader or of the active controller. Measures the longest gap between a
 * producer's acknowledgements. In the controller case, the producer writes to a partition that another broker leads.
 */
import { percentile } from '../report/statistics.ts';
import { shippedSides, type Workload } from '../run/workload.ts';
import { failoverGapMs, topicsByLeader } from './failover-cycle.ts';

const cycles = 20;

export const failover: Workload = {
  name: 'failover',
  title: 'SIGKILL of a leader and of the active controller under 200 records/s: longest gap between acknowledgements',
  rows: ['P10'],
  sides: shippedSides,
  figures: (['leader', 'controller'] as const).flatMap((victim) => [
    { row: 'P10', key: `gap.${victim}.p50`, label: `${victim} killed: gap p50`, unit: 's', better: 'less', goal: { value: 2 } },
    { row: 'P10', key: `gap.${victim}.p99`, label: `${victim} killed: gap p99`, unit: 's', better: 'less', goal: { value: 4 } },
  ]),
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    const topics = await topicsByLeader(cluster);
    for (const victimKind of ['leader', 'controller'] as const) {
      const gaps: number[] = [];
      const count = context.scaled(cycles, 2);
      for (let i = 1; i <= count; i++) {
        context.progress(`${victimKind} killed, cycle ${i} of ${count}${gaps.length > 0 ? `, last gap ${gaps.at(-1)} ms` : ''}`);
        gaps.push(await failoverGapMs(cluster, { topics, victimKind }));
      }
      context.record(`gap.${victimKind}.p50`, percentile(gaps, 50) / 1000);
      context.record(`gap.${victimKind}.p99`, percentile(gaps, 99) / 1000);
    }
  },
};
