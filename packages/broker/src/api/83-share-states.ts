/**
 * InitializeShareGroupState, ReadShareGroupState, WriteShareGroupState, DeleteShareGroupState and ReadShareGroupStateSummary
 * (API keys 83–87): the share coordinator's APIs, for clients with CLUSTER_ACTION. Brokers use the inter-broker channel
 * instead.
 */
import { apis } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import {
  deleteStates,
  initializeStates,
  readStates,
  shareStateErrorResponse,
  summarizeStates,
  writeStates,
} from '../core/share-state/share-state-requests.ts';
import { defineHandler } from './dispatch/handler.ts';

const actAsBroker = to('CLUSTER_ACTION', 'CLUSTER');

export const initializeShareGroupStateHandler = defineHandler({
  api: apis.initializeShareGroupState,
  access: ({ requires }) => requires(actAsBroker),
  handle: ({ shareStates }, request) => initializeStates(shareStates, request),
  errorResponse: (request, { errorCode }) => shareStateErrorResponse(request, errorCode),
});

export const readShareGroupStateHandler = defineHandler({
  api: apis.readShareGroupState,
  access: ({ requires }) => requires(actAsBroker),
  handle: ({ shareStates }, request) => readStates(shareStates, request),
  errorResponse: (request, { errorCode }) => shareStateErrorResponse(request, errorCode),
});

export const writeShareGroupStateHandler = defineHandler({
  api: apis.writeShareGroupState,
  access: ({ requires }) => requires(actAsBroker),
  handle: ({ shareStates }, request) => writeStates(shareStates, request),
  errorResponse: (request, { errorCode }) => shareStateErrorResponse(request, errorCode),
});

export const deleteShareGroupStateHandler = defineHandler({
  api: apis.deleteShareGroupState,
  access: ({ requires }) => requires(actAsBroker),
  handle: ({ shareStates }, request) => deleteStates(shareStates, request),
  errorResponse: (request, { errorCode }) => shareStateErrorResponse(request, errorCode),
});

export const readShareGroupStateSummaryHandler = defineHandler({
  api: apis.readShareGroupStateSummary,
  access: ({ requires }) => requires(actAsBroker),
  handle: ({ shareStates }, request) => summarizeStates(shareStates, request),
  errorResponse: (request, { errorCode }) => shareStateErrorResponse(request, errorCode),
});
