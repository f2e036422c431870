/**
 * Finds the commits with which a group skips records that its topic still has (D29).
 *
 * A consumer whose position has been deleted jumps to where its `auto.offset.reset` says. Its next commit does not show whether
 * it has read the remaining records or skipped them, and its fetches name no group. So the partition's leader reports each jump
 * with the client's id, and the coordinator attributes it to the group for which that client commits across it.
 */
import { expectDefined, LruMap } from '@jackdaw/base';
import type { OffsetJump, OffsetJumpReport } from '@jackdaw/protocol';
import type { RequestContext } from '../types.ts';
import { isAdminTool } from './admin-tools.ts';
import type { CommittedOffset, OffsetKey } from './offset-store.ts';

type Client = Pick<RequestContext, 'clientId' | 'clientHost' | 'connectedAtMs'>;

interface ReportedJump extends OffsetJump {
  readonly clientId: string;
  readonly clientHost: string;
  readonly reportedAtMs: number;
  /** The group that has committed across the jump. It may commit again, because its first commit or transaction can fail. */
  groupId: string | null;
}

export interface Commit {
  readonly key: OffsetKey;
  readonly topicId: string;
  readonly offset: number;
  readonly memberId: string;
}

const maxTrackedPartitions = 50_000;
/** Many applications keep their library's default client id, so one id can have several jumps in a partition. */
const maxJumpsPerClientId = 8;
const maxClientIdLength = 256;

/** The recent jumps in the whole cluster. The oldest are dropped when the table is full. */
export class OffsetJumps {
  readonly #jumps = new LruMap<string, ReportedJump[]>(maxTrackedPartitions);

  add(jump: OffsetJump, { clientId, clientHost }: Client, wallMs: number): void {
    const key = keyOf(clientId, jump.topicId, jump.partition);
    const reported = { ...jump, clientId: clientId.slice(0, maxClientIdLength), clientHost, reportedAtMs: wallMs, groupId: null };
    this.#jumps.set(key, [...(this.#jumps.get(key) ?? []), reported].slice(-maxJumpsPerClientId));
  }

  /** Returns the jumps that no group has committed across on this broker, in one report for each client. */
  pendingReports(): OffsetJumpReport[] {
    const pending = [...this.#jumps].flatMap(([, jumps]) => jumps.filter(({ groupId }) => groupId === null));
    const byClient = Map.groupBy(pending, ({ clientId, clientHost }) => `${clientHost} ${clientId}`);
    return Array.from(byClient.values(), (jumps) => {
      const { clientId, clientHost } = expectDefined(jumps[0], 'a client has at least one jump');
      return { clientId, clientHost, jumps };
    });
  }

  /** Returns the `skippedBelow` of a new commit, or 0 if the group has no skipped records. */
  skippedBelowAfter(previous: CommittedOffset | null | undefined, commit: Commit, client: Client): number {
    if (commit.memberId === '' && isAdminTool(client.clientId)) return 0;
    const { offset = -1, skippedBelow = 0 } = previous?.topicId === commit.topicId ? previous : {};
    const jump = this.#jumps.size === 0 ? undefined : this.#attribute(offset, commit, client);
    // A group that moves back into the skipped records reads them from there on.
    return jump?.isSkip === true ? jump.toOffset : Math.max(0, Math.min(skippedBelow, commit.offset));
  }

  #attribute(previousOffset: number, { key, topicId, offset }: Commit, client: Client): ReportedJump | undefined {
    const { groupId } = key;
    const tableKey = keyOf(client.clientId, topicId, key.partition);
    const all = this.#jumps.get(tableKey);
    if (all === undefined) return undefined;
    const pending = all.filter((jump) => jump.groupId !== groupId || previousOffset < jump.toOffset);
    if (pending.length === 0) this.#jumps.delete(tableKey);
    else if (pending.length < all.length) this.#jumps.set(tableKey, pending);
    let crossed = pending.filter(
      (jump) => (jump.groupId ?? groupId) === groupId && previousOffset <= jump.fromOffset && offset >= jump.toOffset,
    );
    // None of these is required, because an address can differ between brokers, and a client can reconnect or read ahead.
    const preferences: readonly ((jump: ReportedJump) => boolean)[] = [
      (jump) => jump.groupId === groupId,
      (jump) => jump.clientHost === client.clientHost,
      (jump) => jump.reportedAtMs >= (client.connectedAtMs ?? 0),
      (jump) => jump.fromOffset === previousOffset,
    ];
    for (const isPreferred of preferences) if (crossed.some(isPreferred)) crossed = crossed.filter(isPreferred);
    const skips = crossed.filter(({ isSkip }) => isSkip);
    // If clients that look the same have made different choices, report all of their groups rather than miss the right one.
    if (skips.length > 0 && skips.length < crossed.length) return skips.at(-1);
    const jump = crossed.at(-1);
    if (jump !== undefined) jump.groupId = groupId;
    return jump;
  }
}

function keyOf(clientId: string, topicId: string, partition: number): string {
  return `${topicId}:${partition}:${clientId.slice(0, maxClientIdLength)}`;
}
