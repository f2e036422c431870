/**
 * DescribeClientQuotas (api key 48): describes user, client id and IP quotas. Versions 0-1, flexible from 1.
 *
 * Each filter component matches an exact name (0), the default entity (1), or any name (2).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, float64, int16, int32, int8, message, nullable, string } from '../schema.ts';

export const describeClientQuotasRequest = message(
  { name: 'DescribeClientQuotasRequest', key: 48, versions: [0, 1], flexibleFrom: 1 },
  {
    components: array({
      entityType: string,
      matchType: int8,
      match: nullable(string),
    }),
    strict: boolean,
  },
);
export type DescribeClientQuotasRequest = Body<typeof describeClientQuotasRequest>;

export const describeClientQuotasResponse = message(
  { name: 'DescribeClientQuotasResponse', key: 48, versions: [0, 1], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    entries: nullable(
      array({
        entity: array({
          entityType: string,
          entityName: nullable(string),
        }),
        values: array({
          key: string,
          value: float64,
        }),
      }),
    ),
  },
);
export type DescribeClientQuotasResponse = Body<typeof describeClientQuotasResponse>;

export const describeClientQuotasApi = api({ name: 'DescribeClientQuotas', key: 48 }, [
  describeClientQuotasRequest,
  describeClientQuotasResponse,
]);
