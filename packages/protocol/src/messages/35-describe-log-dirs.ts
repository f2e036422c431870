/**
 * DescribeLogDirs (api key 35): describes log directories and partition sizes. Versions 1-5, flexible from 2.
 *
 * v3 adds a top-level error code, v4 the total and usable bytes (KIP-827), and v5 whether a directory is cordoned. Jackdaw's
 * custom tagged fields (`ownTag`) report the reassignment rate limit and mirror progress to its CLI.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, message, nullable, ownTag, since, string, tagged, withDefault } from '../schema.ts';

export const describeLogDirsRequest = message(
  { name: 'DescribeLogDirsRequest', key: 35, versions: [1, 5], flexibleFrom: 2 },
  {
    topics: nullable(
      array({
        topic: string,
        partitions: array(int32),
      }),
    ),
    wantsMoveRate: tagged(ownTag, withDefault(boolean, false)),
    // The tag `ownTag + 1` is retired, and so is `ownTag` in a partition of the response.
  },
);
export type DescribeLogDirsRequest = Body<typeof describeLogDirsRequest>;

export const describeLogDirsResponse = message(
  { name: 'DescribeLogDirsResponse', key: 35, versions: [1, 5], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    errorCode: since(3, int16),
    results: array({
      errorCode: int16,
      logDir: string,
      topics: array({
        name: string,
        partitions: array({
          partitionIndex: int32,
          partitionSize: int64,
          offsetLag: int64,
          isFutureKey: boolean,
        }),
      }),
      totalBytes: since(4, int64, -1),
      usableBytes: since(4, int64, -1),
      isCordoned: since(5, boolean, false),
    }),
    /**
     * The rate in bytes per second to which this broker limits reassignment traffic to protect producers. -1 if it is not
     * limiting.
     */
    moveRate: tagged(ownTag, withDefault(int64, -1)),
  },
);
export type DescribeLogDirsResponse = Body<typeof describeLogDirsResponse>;
export type DescribeLogDirsResponseDraft = Draft<typeof describeLogDirsResponse>;

export const describeLogDirsApi = api({ name: 'DescribeLogDirs', key: 35 }, [describeLogDirsRequest, describeLogDirsResponse]);
