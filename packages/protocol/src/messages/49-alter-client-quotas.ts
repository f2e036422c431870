/**
 * AlterClientQuotas (api key 49): sets or removes user, client id and IP quotas. Versions 0-1, flexible from 1.
 *
 * A null name denotes the default entity.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, float64, int16, int32, message, nullable, string } from '../schema.ts';

export const alterClientQuotasRequest = message(
  { name: 'AlterClientQuotasRequest', key: 49, versions: [0, 1], flexibleFrom: 1 },
  {
    entries: array({
      entity: array({
        entityType: string,
        entityName: nullable(string),
      }),
      ops: array({
        key: string,
        value: float64,
        remove: boolean,
      }),
    }),
    validateOnly: boolean,
  },
);
export type AlterClientQuotasRequest = Body<typeof alterClientQuotasRequest>;

export const alterClientQuotasResponse = message(
  { name: 'AlterClientQuotasResponse', key: 49, versions: [0, 1], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    entries: array({
      errorCode: int16,
      errorMessage: nullable(string),
      entity: array({
        entityType: string,
        entityName: nullable(string),
      }),
    }),
  },
);
export type AlterClientQuotasResponse = Body<typeof alterClientQuotasResponse>;
export type AlterClientQuotasResponseDraft = Draft<typeof alterClientQuotasResponse>;

export const alterClientQuotasApi = api({ name: 'AlterClientQuotas', key: 49 }, [
  alterClientQuotasRequest,
  alterClientQuotasResponse,
]);
