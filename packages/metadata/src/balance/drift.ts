/**
 * Detects imbalance between brokers, which develops as some topics grow and others are deleted.
 */

import type { NodeId } from '@jackdaw/base';
import type { Layout } from './layout.ts';
import type { Steps } from '../steps.ts';
import { takesReplicas, WorkingLayout, type WorkingBroker } from './working-layout.ts';

/** The tolerated deviation from a broker's fair share. For sizes, at least `toleratedBytes` is tolerated. */
const toleratedShare = 0.2;
const toleratedBytes = 1024 ** 3;

/**
 * Compares each broker's replica count, leader count and bytes with its fair share. For each measure in which some broker is over
 * 20% off, returns the brokers that are below their share.
 */
export function* driftedBrokers(layout: Layout): Steps<NodeId[]> {
  const members = (yield* WorkingLayout.of(layout)).brokers.filter(takesReplicas);
  const below = new Set<NodeId>();
  const weight = members.reduce((sum, one) => sum + one.weight, 0);
  const compare = (amountOf: (broker: WorkingBroker) => number, least: number): void => {
    const total = members.reduce((sum, one) => sum + amountOf(one), 0);
    const excesses = members.map((one) => ({ id: one.id, share: (total * one.weight) / weight, amount: amountOf(one) }));
    const isFar = excesses.some(({ share, amount }) => Math.abs(amount - share) > Math.max(least, share * toleratedShare));
    if (isFar) for (const { id, share, amount } of excesses) if (amount < share) below.add(id);
  };
  compare(({ replicaCount }) => replicaCount, 1);
  compare(({ leaderCount }) => leaderCount, 1);
  compare(({ sizeBytes }) => sizeBytes, toleratedBytes);
  return [...below];
}
