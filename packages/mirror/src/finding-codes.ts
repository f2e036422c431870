/** The codes of a verification's findings, by which an operator can accept them as obstacles. */
import type { ForEachTopicPart } from '@jackdaw/client';

/** For each part of a topic, the codes of the findings which report that a mirror has not carried it. */
const codesByPart = {
  records: [
    'topic-missing',
    'source-topic-missing',
    'source-topic-recreated',
    'partitions',
    'copy-stopped',
    'records-missing',
    'records-deleted',
    'records-differ',
    'keys-differ',
    'source-growing',
    'source-grew',
    'transaction',
  ],
  configs: ['config'],
  inheritedRetention: ['config'],
  protection: ['protection'],
  accessRules: ['open-target', 'acl-missing', 'acl-revoked'],
  schemas: ['schemas'],
  groupOffsets: ['group-missing', 'group-behind', 'group-ahead', 'group-beyond-end', 'group-active', 'streams-state'],
  groupConfigs: ['group-config'],
  companions: ['companions'],
  pendingRecords: ['scheduled-records'],
  jobStates: ['job-states'],
} as const satisfies ForEachTopicPart<readonly [string, ...string[]]>;

const otherCodes = [
  'source-unreadable',
  'local-unreadable',
  'hidden',
  'not-selected',
  'nothing-selected',
  'only-here',
  'quota-missing',
  'quota-differs',
] as const;

export const findingCodes = [...new Set([...Object.values(codesByPart).flat(), ...otherCodes])].sort();
export type FindingCode = (typeof findingCodes)[number];

export function isFindingCode(text: string): text is FindingCode {
  return findingCodes.some((code) => code === text);
}
