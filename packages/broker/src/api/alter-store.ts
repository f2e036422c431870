/**
 * AlterStore v0, which is Jackdaw-specific: an operator claims the object store, or starts the backup over. Forwarded to the
 * controller.
 */
import { supportsStoreRecords } from '@jackdaw/metadata';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

const unsupported = {
  throttleTimeMs: 0,
  errorCode: ErrorCode.UNSUPPORTED_VERSION,
  errorMessage: 'This needs jackdaw.version 8. Run `jackdaw cluster features upgrade`.',
};

export const alterStoreHandler = defineHandler({
  api: apis.alterStore,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) =>
    supportsStoreRecords(broker.image())
      ? broker.controller.call(controllerApis.alterStore, request, controllerTimeoutMs(broker))
      : unsupported,
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});
