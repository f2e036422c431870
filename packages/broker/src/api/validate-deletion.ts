/** ValidateDeletion v0, which is Jackdaw-specific. It needs the ACLs of the deletion itself, and changes nothing. */
import { apis, authorizationErrorFor, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkTopicDeletion, topicDeletionActions } from './shared/topic-deletion.ts';

const deleteGroup = to('DELETE', 'GROUP');

export const validateDeletionHandler = defineHandler({
  api: apis.validateDeletion,
  access: ({ checkedByHandler }) => checkedByHandler(...topicDeletionActions, deleteGroup),
  handle: async (broker, { topicNames, groupIds }, { access }) => {
    const targets = topicNames.map((name) => ({ name, topicId: zeroUuid }));
    const { rejected } = await checkTopicDeletion(broker, targets, access);
    const groupError = authorizationErrorFor(deleteGroup.resourceType);
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      rejectedTopics: rejected.map(({ name, errorCode, errorMessage = null }) => ({ name: name ?? '', errorCode, errorMessage })),
      rejectedGroups: groupIds.filter((name) => !access.allows(deleteGroup, name)).map((name) => ({ name, ...groupError })),
    };
  },
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, rejectedTopics: [], rejectedGroups: [] }),
});
