/**
 * Test requests for the share coordinator's APIs. They cover only the cases that every broker handles alike: no topics, and no
 * group id. The other cases are tested in `coordinator/test/share-state`.
 */
import {
  deleteShareGroupStateRequest,
  initializeShareGroupStateRequest,
  readShareGroupStateRequest,
  readShareGroupStateSummaryRequest,
  writeShareGroupStateRequest,
} from '@jackdaw/protocol';
import { question, type Question } from '../question.ts';
import { unknownId } from '../side.ts';

const nothing = { groupId: 'queue', topics: [] };
const partition = { partition: 0, startOffset: 0, stateEpoch: 0, leaderEpoch: 0, stateBatches: [] };
const unknownMember = { groupId: '', topics: [{ topicId: unknownId, partitions: [partition] }] };

export const shareStateQuestions: readonly Question[] = [
  question(initializeShareGroupStateRequest, ['of nothing', nothing]),
  question(initializeShareGroupStateRequest, ['without a group', unknownMember]),
  question(readShareGroupStateRequest, ['of nothing', nothing]),
  question(readShareGroupStateRequest, ['without a group', unknownMember]),
  question(writeShareGroupStateRequest, ['of nothing', nothing]),
  question(writeShareGroupStateRequest, ['without a group', unknownMember]),
  question(readShareGroupStateSummaryRequest, ['of nothing', nothing]),
  question(readShareGroupStateSummaryRequest, ['without a group', unknownMember]),
  question(deleteShareGroupStateRequest, ['of nothing', nothing]),
  question(deleteShareGroupStateRequest, ['without a group', unknownMember]),
];
