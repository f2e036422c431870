/**
 * UnregisterController (api key 94): unregisters a controller that is no longer a voter. Version 0, flexible from 0.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, message, nullable, string } from '../schema.ts';

export const unregisterControllerRequest = message(
  { name: 'UnregisterControllerRequest', key: 94, versions: [0, 0], flexibleFrom: 0 },
  {
    controllerId: int32,
  },
);
export type UnregisterControllerRequest = Body<typeof unregisterControllerRequest>;

export const unregisterControllerResponse = message(
  { name: 'UnregisterControllerResponse', key: 94, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
  },
);
export type UnregisterControllerResponse = Body<typeof unregisterControllerResponse>;
export type UnregisterControllerResponseDraft = Draft<typeof unregisterControllerResponse>;

export const unregisterControllerApi = api({ name: 'UnregisterController', key: 94 }, [
  unregisterControllerRequest,
  unregisterControllerResponse,
]);
