/**
 * Tracks the assignments and consumed records of a consumer group's members, as reported by their callbacks.
 *
 * The client suites wait until each partition has exactly one owner and every record has been read. Callbacks of different
 * members are not ordered, so two members may briefly appear to own a partition during a rebalance. If that persists, the group
 * never counts as balanced. If the client exposes the generation, two owners in the same generation are recorded as a
 * violation.
 */
export class GroupRecord {
  /** One entry for each partition that was assigned to two members in the same generation. */
  readonly violations: string[] = [];
  readonly #partitions: number;
  readonly #assigned = new Map<string, readonly number[]>();
  /** The owning member, keyed by partition and generation. */
  readonly #owners = new Map<string, string>();
  readonly #read = new Set<string>();

  constructor(partitions: number) {
    this.#partitions = partitions;
  }

  onAssigned(member: string, partitions: readonly number[], generation?: number): void {
    this.#assigned.set(member, partitions);
    if (generation === undefined) return;
    for (const partition of partitions) {
      const key = `partition ${partition} in generation ${generation}`;
      const owner = this.#owners.get(key) ?? member;
      if (owner !== member) this.violations.push(`${key} belongs to ${owner} and ${member}`);
      this.#owners.set(key, member);
    }
  }

  onRevoked(member: string): void {
    this.#assigned.delete(member);
  }

  onRead(value: string): void {
    this.#read.add(value);
  }

  /** Whether exactly `members` members have assignments, and each partition has exactly one owner. */
  isBalancedOver(members: number): boolean {
    const holders = [...this.#assigned.values()].filter(({ length }) => length > 0);
    const held = holders.flat();
    return holders.length === members && held.length === this.#partitions && new Set(held).size === held.length;
  }

  hasRead(values: readonly string[]): boolean {
    return values.every((value) => this.#read.has(value));
  }
}
