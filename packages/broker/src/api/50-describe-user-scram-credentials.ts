/**
 * DescribeUserScramCredentials v0: lists SCRAM users with their mechanisms and iteration counts, but no secrets (KIP-554).
 */
import { apiError, noError } from '@jackdaw/metadata';
import { apis, type DescribeUserScramCredentialsResponseDraft, ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

type Result = DescribeUserScramCredentialsResponseDraft['results'][number];

export const describeUserScramCredentialsHandler = defineHandler({
  api: apis.describeUserScramCredentials,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  cost: { pool: 'listings' },
  handle: (broker, { users }) => {
    const counts = new Map<string, number>();
    for (const { name } of users ?? []) counts.set(name, (counts.get(name) ?? 0) + 1);
    // Both null and an empty list mean all users.
    if (counts.size === 0) for (const name of broker.image().access.users.keys()) counts.set(name, 1);
    const results = Array.from(counts, ([user, count]) => describe(broker, user, count));
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: '', results };
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error, results: [] }),
});

function describe(broker: BrokerServices, user: string, count: number): Result {
  if (count > 1) {
    const text = `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`;
    return { user, ...apiError('DUPLICATE_RESOURCE', text), credentialInfos: [] };
  }
  const credentials = broker.image().access.users.get(user);
  if (credentials === undefined) {
    const text = `Attempt to describe a user credential that does not exist: ${user}`;
    return { user, ...apiError('RESOURCE_NOT_FOUND', text), credentialInfos: [] };
  }
  const credentialInfos = Array.from(credentials, ([mechanism, { iterations }]) => ({ mechanism, iterations }));
  return { user, ...noError, credentialInfos };
}
