/**
 * Converts timeline events to and from their form in peers.proto, which has no null values.
 */
import type { EventStats, ClusterEvent, SeenEvents, SeenStats } from '@jackdaw/console';

export function toStats({ appliedIndex, happenings }: SeenEvents): SeenStats {
  return { appliedIndex, events: happenings.map(eventStats) };
}

function eventStats({ firstSignAt, brokerId, count, ...same }: ClusterEvent): EventStats {
  return { ...same, firstSignAt: firstSignAt ?? 0, brokerId: brokerId ?? -1, count: count ?? -1 };
}

export function fromStats({ appliedIndex, events }: SeenStats): SeenEvents {
  return { appliedIndex, happenings: events.map(happeningOf) };
}

function happeningOf({ kind, firstSignAt, brokerId, count, ...same }: EventStats): ClusterEvent {
  return {
    ...same,
    // A newer release may send unknown kinds, which pages display like any other event.
    kind: kind as ClusterEvent['kind'],
    firstSignAt: firstSignAt === 0 ? null : firstSignAt,
    brokerId: brokerId < 0 ? null : brokerId,
    count: count < 0 ? null : count,
  };
}
