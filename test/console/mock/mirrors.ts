/** The mock cluster's mirrors and mirrored topics. */
import { hostile } from './hostile.ts';

export const mirrors = [
  {
    name: 'old',
    source: `kafka-1:9092,${hostile(0)}`,
    isPaused: false,
    topics: 3,
    canCancel: true,
    problems: [`topic ${hostile(1)} is not copied`],
  },
];
export const mirroredTopics = [null, 'the source has deleted the topic', hostile(1)].map((problem, i) => ({
  topic: i === 2 ? hostile(2) : `copied-${i}`,
  mirror: 'old',
  state: 'mirroring',
  partitions: 6,
  problem,
  missing: i === 0 ? 1200 : null,
  lagMs: i === 0 ? 95_000 : null,
  lastContactAgeMs: i === 2 ? null : 400 + i * 600_000,
  copied: 5_000_000 * (i + 1),
}));
export const nameOfCopy = ({ topic }: { readonly topic: string }): string => topic;
export const promotionWarnings = ['billing', hostile(0)].map((group) => `group ${group} still has members at the source`);
