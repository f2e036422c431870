/** DescribePrincipal v0, which is Jackdaw-specific: the connection's principal and groups. */
import { apis, ErrorCode } from '@jackdaw/protocol';
import { groupAclWarning, groupDenyWarning } from '../core/security/group-acls.ts';
import { principalText } from '../core/security/principal.ts';
import { defineHandler } from './dispatch/handler.ts';

export const describePrincipalHandler = defineHandler({
  api: apis.describePrincipal,
  access: ({ allowAll }) => allowAll('a client learns only its own identity'),
  handle: (broker, _request, { connection: { principal } }) => ({
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    principal: principalText(principal),
    groups: principal.groups ?? [],
    groupAclWarning: groupAclWarning(broker.config),
    groupDenyWarning: groupDenyWarning(broker.config),
  }),
  errorResponse: (_request, { errorCode }) => ({
    throttleTimeMs: 0,
    errorCode,
    principal: '',
    groups: [],
    groupAclWarning: null,
  }),
});
