/** Builds a request context for calling a handler directly. The client is anonymous and fully authorized. */
import type { RequestContext } from '../../src/api/dispatch/handler.ts';
import { openGuard } from '../../src/core/security/access-guard.ts';
import { anonymous } from '../../src/core/security/principal.ts';

export function contextOf(version: number, fields: Partial<RequestContext> = {}): RequestContext {
  const connection = {
    listenerName: 'PLAINTEXT',
    principal: anonymous,
    remoteAddress: '127.0.0.1',
    login: null,
    mute() {},
    unmute() {},
  };
  return { version, connection, access: openGuard, quota: null, ...fields } as RequestContext;
}
