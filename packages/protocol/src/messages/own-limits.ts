/**
 * DescribeLimits, which is Jackdaw-specific: one broker's usage of each of its limits. A limit is a pool (a total that users
 * share) or a ceiling (the size of one request or object).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, string, tagged } from '../schema.ts';

const key = 20_050;

export const describeLimitsRequest = message({ name: 'DescribeLimitsRequest', key, versions: [0, 0], flexibleFrom: 0 }, {});

export const describeLimitsResponse = message(
  { name: 'DescribeLimitsResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    limits: array({
      /** The broker config that changes the limit. */
      key: string,
      /** What is limited, in words. */
      description: string,
      /** `bytes`, `count` or another unit of the table of limits. */
      unit: string,
      /**
       * The current usage. For a limit on one request or object (a ceiling), the largest amount requested in the last ten
       * minutes.
       */
      used: int64,
      limit: int64,
      /** A sentence that names the clients that use the most, if the broker tracks them for this limit. */
      cause: tagged(0, string),
    }),
  },
);
export type DescribeLimitsResponse = Body<typeof describeLimitsResponse>;

export const describeLimitsApi = api({ name: 'DescribeLimits', key }, [describeLimitsRequest, describeLimitsResponse]);
