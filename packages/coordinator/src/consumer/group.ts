/**
 * A KIP-848 consumer group: a `ModernGroup` extended with subscription patterns, partition ownership and counters.
 *
 * The counters and the ownership table are derived from the members' records, so a rollback restores them too.
 */
import type { Group } from '../group.ts';
import type { GroupChange } from '../modern/change.ts';
import type { ModernGroup } from '../modern/group.ts';
import type { ModernMember } from '../modern/member.ts';
import type { GroupExtension } from '../modern/schema.ts';
import type { Partitions } from './assignors/input.ts';
import type { MatchedTopics, ConsumerExtensionRecord } from './group-record.ts';
import type { MemberProfile, MemberProgress } from './member.ts';
import { Ownership } from './ownership.ts';
import type { PatternMatcher } from './pattern-matcher.ts';

export interface ConsumerSchema {
  readonly profile: MemberProfile;
  readonly target: Partitions;
  readonly progress: MemberProgress;
  readonly extension: ConsumerExtension;
  readonly extensionRecord: ConsumerExtensionRecord;
}

export type ConsumerGroup = ModernGroup<ConsumerSchema>;
export type ConsumerMember = ModernMember<ConsumerSchema>;
export type ConsumerChange = GroupChange<ConsumerSchema>;

export function isConsumerGroup(group: Group | undefined): group is ConsumerGroup {
  return group?.type === 'consumer';
}

export class ConsumerExtension implements GroupExtension<ConsumerSchema> {
  /** The topic metadata version and time of the last pattern scan, or null to force a scan. */
  patternsSeen: { readonly version: number; readonly atMs: number } | null = null;
  readonly matchers = new Map<string, PatternMatcher>();
  readonly ownership = new Ownership();
  #hasOldTopics = false;
  readonly #patterns = new Map<string, MatchedTopics>();
  /** The number of members that subscribe to each topic. The maps below count patterns, assignors and protocols likewise. */
  readonly #topicNames = new Map<string, number>();
  readonly #patternCounts = new Map<string, number>();
  readonly #assignorVotes = new Map<string, number>();
  readonly #classicProtocols = new Map<string, number>();
  #classicMembers = 0;

  get hasOldTopics(): boolean {
    return this.#hasOldTopics;
  }

  get classicMemberCount(): number {
    return this.#classicMembers;
  }

  /** The topics matched by each subscription pattern. */
  get patterns(): ReadonlyMap<string, MatchedTopics> {
    return this.#patterns;
  }

  subscribedPatterns(): string[] {
    return [...this.#patternCounts.keys()];
  }

  /** How many classic members offer this protocol. */
  classicProtocolCount(name: string): number {
    return this.#classicProtocols.get(name) ?? 0;
  }

  /** How many members subscribe by this regular expression. */
  patternCount(pattern: string): number {
    return this.#patternCounts.get(pattern) ?? 0;
  }

  /** Returns the names of all topics that some member subscribes to, by name or by pattern. */
  subscribedTopics(): ReadonlySet<string> {
    const all = new Set(this.#topicNames.keys());
    for (const pattern of this.#patternCounts.keys()) {
      for (const topic of this.#patterns.get(pattern)?.topics ?? []) all.add(topic);
    }
    return all;
  }

  /** Returns the assignor that most members prefer. Ties, or no preferences, go to the earliest in `names`. */
  preferredAssignor(names: readonly string[]): string {
    let preferred = names[0] ?? '';
    let most = 0;
    for (const name of names) {
      const votes = this.#assignorVotes.get(name) ?? 0;
      if (votes <= most) continue;
      preferred = name;
      most = votes;
    }
    return preferred;
  }

  set(record: ConsumerExtensionRecord): ConsumerExtensionRecord {
    if (record.kind === 'old-topics') {
      const before = this.#hasOldTopics ? true : null;
      this.#hasOldTopics = record.value !== null;
      return { kind: 'old-topics', value: before };
    }
    const before = this.#patterns.get(record.pattern) ?? null;
    if (record.value === null) this.#patterns.delete(record.pattern);
    else this.#patterns.set(record.pattern, record.value);
    return { ...record, value: before };
  }

  *records(): Generator<ConsumerExtensionRecord> {
    if (this.#hasOldTopics) yield { kind: 'old-topics', value: true };
    for (const [pattern, value] of this.#patterns) yield { kind: 'pattern', pattern, value };
  }

  *tombstones(): Generator<ConsumerExtensionRecord> {
    for (const pattern of this.#patterns.keys()) yield { kind: 'pattern', pattern, value: null };
    yield { kind: 'old-topics', value: null };
  }

  onRolledBack(): void {
    this.patternsSeen = null;
  }

  onProfileChanged(before: MemberProfile, after: MemberProfile): void {
    this.#count(before, -1);
    this.#count(after, 1);
  }

  onProgressChanged(memberId: string, before: MemberProgress, after: MemberProgress): void {
    this.ownership.move(memberId, before, after);
  }

  #count(profile: MemberProfile, change: 1 | -1): void {
    for (const topic of profile.topicNames) add(this.#topicNames, topic, change);
    if (profile.topicPattern !== null && profile.topicPattern !== '') add(this.#patternCounts, profile.topicPattern, change);
    if (profile.assignor !== null) add(this.#assignorVotes, profile.assignor, change);
    if (profile.classic === null) return;
    this.#classicMembers += change;
    for (const name of new Set(profile.classic.protocols.map((protocol) => protocol.name)))
      add(this.#classicProtocols, name, change);
  }
}

function add(counts: Map<string, number>, key: string, change: 1 | -1): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
