/**
 * A share group (KIP-932): a `ModernGroup` extended with the partitions that have share state.
 *
 * Several members may be assigned the same partition. There is no revocation step, because partition leaders decide which member
 * acquires each record.
 */
import type { Partitions } from '../consumer/assignors/input.ts';
import type { Group } from '../group.ts';
import type { GroupChange } from '../modern/change.ts';
import type { ModernGroup } from '../modern/group.ts';
import type { GroupExtension } from '../modern/schema.ts';
import type { KnownTopics, ShareProfile, ShareProgress, StatePartitionMetadata, ShareExtensionRecord } from './group-record.ts';

export interface ShareSchema {
  readonly profile: ShareProfile;
  readonly target: Partitions;
  readonly progress: ShareProgress;
  readonly extension: ShareExtension;
  readonly extensionRecord: ShareExtensionRecord;
}

export type ShareGroup = ModernGroup<ShareSchema>;
export type ShareChange = GroupChange<ShareSchema>;

export function isShareGroup(group: Group | undefined): group is ShareGroup {
  return group?.type === 'share';
}

const noStatePartitions: StatePartitionMetadata = { initializing: new Map(), initialized: new Map(), deleting: new Map() };

export class ShareExtension implements GroupExtension<ShareSchema> {
  /** The initialized partitions that the target assignment is known to cover, or null to force a check. */
  covered: KnownTopics | null = null;
  /** Topics whose partitions are being initialized by this coordinator. */
  readonly initializingTopicIds = new Set<string>();
  #statePartitions = noStatePartitions;

  get statePartitions(): StatePartitionMetadata {
    return this.#statePartitions;
  }

  set({ value }: ShareExtensionRecord): ShareExtensionRecord {
    const before = this.#statePartitions;
    this.#statePartitions = value ?? noStatePartitions;
    return { kind: 'state-partitions', value: before };
  }

  records(): ShareExtensionRecord[] {
    return this.#statePartitions === noStatePartitions ? [] : [{ kind: 'state-partitions', value: this.#statePartitions }];
  }

  tombstones(): ShareExtensionRecord[] {
    return [{ kind: 'state-partitions', value: null }];
  }

  onRolledBack(): void {
    this.covered = null;
  }
}
