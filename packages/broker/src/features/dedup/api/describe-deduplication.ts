/** DescribeDeduplication v0, which is Jackdaw-specific: returns a topic's deduplication window. Any broker can respond. */
import { hasQueueConfigs } from '@jackdaw/metadata';
import { apis, ErrorCode, jobIdScopes } from '@jackdaw/protocol';
import { to } from '../../../core/security/access-guard.ts';
import { jobIdScopeIn } from '../../delivery/id-scope.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';

export const describeDeduplicationHandler = defineHandler({
  api: apis.describeDeduplication,
  access: ({ requires }) => requires(to('DESCRIBE', 'TOPIC'), ({ topicName }) => topicName),
  handle: (broker, { topicName }) => {
    if (broker.image().topicByName(topicName) === null) return failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    const { dedupWindowMs, dedupsUntilFinished } = broker.topicConfigs.of(topicName);
    const windowMs = Math.max(dedupWindowMs, dedupsUntilFinished ? 1 : 0);
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      windowMs,
      checksRedrives: hasQueueConfigs(broker.image(), topicName),
      jobIdScope: jobIdScopes.indexOf(jobIdScopeIn(broker.image(), topicName)),
      isScheduleTopic: broker.topicConfigs.scheduledOf(topicName)?.kind === 'schedule',
    };
  },
  errorResponse: (_request, { errorCode }) => failed(errorCode),
});

function failed(errorCode: ErrorCode): { throttleTimeMs: number; errorCode: ErrorCode; windowMs: number } {
  return { throttleTimeMs: 0, errorCode, windowMs: 0 };
}
