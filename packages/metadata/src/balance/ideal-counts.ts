/**
 * Computes each broker's target replica count, as if replicas were repeatedly moved from the fullest broker to the emptiest
 * while that improves the balance. It works on counts only and does not pick replicas. No broker both gives and receives, which
 * minimizes the number of moves.
 */

import { leastGain, type WorkingBroker } from './working-layout.ts';

export function idealCounts({
  brokers,
  filling,
}: {
  readonly brokers: readonly WorkingBroker[];
  readonly filling: readonly number[];
}): Int32Array {
  const counts = Int32Array.from(brokers, ({ replicaCount }) => replicaCount);
  const weightOf = (number: number): number => brokers[number]?.weight ?? 1;
  const countOf = (number: number): number => counts[number] ?? 0;
  /** The marginal change in the sum of count² / weight when a broker loses (`lessOf`) or gains (`moreOf`) a replica. */
  const lessOf = (number: number): number => (2 * countOf(number) - 1) / weightOf(number);
  const moreOf = (number: number): number => (2 * countOf(number) + 1) / weightOf(number);
  const change = (number: number, by: number): void => void (counts[number] = countOf(number) + by);
  const fullest = (): number => brokers.reduce((best, _, number) => (lessOf(number) > lessOf(best) ? number : best), 0);
  const emptiest = (): number =>
    filling.reduce((best, number) => (moreOf(number) < moreOf(best) ? number : best), filling[0] ?? 0);
  /** The number of replicas that a broker must give up (`given`) or receive (`taken`) to reach a load level. */
  const given = (number: number, level: number): number =>
    Math.max(0, countOf(number) - Math.max(0, Math.floor((level * weightOf(number) + 1) / 2)));
  const taken = (number: number, level: number): number =>
    Math.max(0, Math.ceil((level * weightOf(number) - 1) / 2) - countOf(number));
  const sum = (numbers: readonly number[], amountOf: (number: number) => number): number =>
    numbers.reduce((total, number) => total + amountOf(number), 0);

  // Binary search for the load level at which as many replicas are given as taken, then bring all brokers near it at once.
  const all = [...brokers.keys()];
  let [low, high] = [0, lessOf(fullest())];
  for (let round = 0; round < 50; round++) {
    const middle = (low + high) / 2;
    if (sum(all, (number) => given(number, middle)) >= sum(filling, (number) => taken(number, middle))) low = middle;
    else high = middle;
  }
  const surpluses = all.map((number) => given(number, high));
  const gains = filling.map((number) => taken(number, low));
  let left = 0;
  for (const [number, count] of surpluses.entries()) {
    change(number, -count);
    left += count;
  }
  for (const [at, number] of filling.entries()) {
    change(number, gains[at] ?? 0);
    left -= gains[at] ?? 0;
  }
  for (; left > 0; left--) change(emptiest(), 1);
  for (; left < 0; left++) change(fullest(), -1);
  for (;;) {
    const [from, to] = [fullest(), emptiest()];
    if (lessOf(from) - moreOf(to) <= leastGain) return counts;
    change(from, -1);
    change(to, 1);
  }
}
