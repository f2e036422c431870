/**
 * Formats the contents of log entries, so that the logs of different nodes can be compared.
 */

import { utf8Decode } from '@jackdaw/base';
import type { Entry, Voter } from '../../src/index.ts';

function voterText({ directoryId, data, isVacant }: Voter): string {
  const address = data.length === 0 ? '' : `@${utf8Decode(data)}`;
  return `${directoryId ?? '?'}${address}${isVacant ? '(vacant)' : ''}`;
}

export function contentOf(entry: Entry): string {
  switch (entry.kind) {
    case 'normal':
      return utf8Decode(entry.data);
    case 'noop':
      return 'noop';
    case 'identities':
      return `identities ${[...entry.identities].map(([id, directoryId]) => `${id}=${directoryId}`).join(' ')}`;
    case 'voters':
      return `voters ${[...entry.voters].map(([id, voter]) => `${id}=${voterText(voter)}`).join(' ')}`;
  }
}
