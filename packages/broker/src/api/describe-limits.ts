/** DescribeLimits v0, which is Jackdaw-specific: the usage of this broker's pools and ceilings. */
import { limitTable } from '@jackdaw/base';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

export const describeLimitsHandler = defineHandler({
  api: apis.describeLimits,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: (broker) => ({
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    limits: broker.limits.usage().map(({ name, key, used, limit }) => {
      const { what: description, unit } = limitTable[name];
      const cause = name === 'producerState' ? broker.producerAdmission.creators.describe() : '';
      return { key, description, unit, used: Math.round(used), limit: Math.min(limit, Number.MAX_SAFE_INTEGER), cause };
    }),
  }),
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, limits: [] }),
});
