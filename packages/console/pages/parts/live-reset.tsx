// The choice to change a group's offsets while its consumers run, and the report of who has the partitions afterwards.
import { useState } from 'preact/hooks';
import type { GroupDetail, LiveReport, LiveRequest } from '../../src/contract.ts';
import { exactTime, plural, visibleLine } from '../format.ts';
import { now } from '../state/live.ts';
import { Select } from './fields.tsx';

const maxNamed = 3;

const policies = [
  { value: '', text: 'Choose…' },
  { value: 'earliest', text: 'Earliest offset (may process records again)' },
  { value: 'latest', text: 'Latest offset (skips unprocessed records)' },
];

function listed(names: readonly string[]): string {
  return visibleLine(`${names.slice(0, maxNamed).join(', ')}${names.length > maxNamed ? ', …' : ''}`);
}

/** Returns the request's fields, and the form controls that set them. */
export function useLiveChoice(group: GroupDetail) {
  const [isLive, setIsLive] = useState(group.members > 0 && !group.isShare);
  const [policy, setPolicy] = useState('');
  const uncommitted = group.offsets.filter(({ committed, start, end }) => committed === null && start !== end);
  const fields: LiveRequest = isLive
    ? { live: true, ...((policy === 'earliest' || policy === 'latest') && { uncommitted: policy }) }
    : {};
  const members = listed(group.memberList.map(({ clientId, host }) => `${clientId} at ${host}`));
  const controls = (
    <>
      {!group.isShare && (
        <label class="check">
          <input type="checkbox" checked={isLive} onChange={(event) => setIsLive(event.currentTarget.checked)} /> Apply while the
          consumers run
        </label>
      )}
      {isLive && group.members > 0 && uncommitted.length > 0 && (
        <Select
          label={`Without a committed offset, ${listed(uncommitted.map((at) => `${at.topic}-${at.partition}`))} continue at`}
          value={policy}
          choices={policies}
          onText={setPolicy}
        />
      )}
      {!isLive && group.members > 0 && (
        <p class="note warn" role="status">
          First stop the group's {plural(group.members, 'member')} ({members}), and whatever restarts{' '}
          {group.members === 1 ? 'it' : 'them'}. A member that crashed stays until its session times out.
        </p>
      )}
    </>
  );
  return { fields, controls, isBlocked: !isLive && group.members > 0 };
}

function sentence(text: string): string {
  return visibleLine(`${text.charAt(0).toUpperCase()}${text.slice(1)}.`);
}

export function LiveEffects({ report }: { report: LiveReport | undefined }) {
  if (report === undefined) return null;
  return (
    <div class="note warn">
      {report.effects.map((effect) => (
        <p key={effect}>{sentence(effect)}</p>
      ))}
    </div>
  );
}

export function LiveOwners({ report }: { report: LiveReport | undefined }) {
  const owners = (report?.owners ?? []).toSorted((a, b) => Number(a.isFollowed) - Number(b.isFollowed));
  if (owners.length === 0) return null;
  return (
    <div class={owners[0]?.isFollowed === true ? 'note good' : 'note warn'} role="status">
      {owners.slice(0, maxNamed).map(({ text }) => (
        <p key={text}>{visibleLine(text)}.</p>
      ))}
      {owners.length > maxNamed && (
        <p>
          In all, the members have read {owners.filter(({ isFollowed }) => isFollowed).length} of{' '}
          {plural(owners.length, 'new offset')}.
        </p>
      )}
      {report?.protectedUntilMs !== undefined && <p>{protectionText('the new offsets', report.protectedUntilMs)}</p>}
    </div>
  );
}

function protectionText(subject: string, untilMs: number): string {
  const effect = 'A commit that may be an old position is acknowledged but not stored.';
  return `A live reset protects ${subject} until ${exactTime(untilMs)}. ${effect}`;
}

export function ProtectedOffsets({ group: { protectedOffsets = [] } }: { group: GroupDetail }) {
  const times = new Set(protectedOffsets.map(({ untilMs }) => untilMs).filter((untilMs) => untilMs > now.value));
  const namesAt = (time: number): string =>
    listed(protectedOffsets.filter(({ untilMs }) => untilMs === time).map(({ topic, partition }) => `${topic}-${partition}`));
  return (
    <>
      {Array.from(times, (time) => (
        <p key={time} class="note">
          {protectionText(namesAt(time), time)}
        </p>
      ))}
    </>
  );
}
