/**
 * AlterReplicaLogDirs (api key 34): moves replicas between a broker's log directories. Versions 1-2, flexible from 2.
 *
 * The broker responds immediately. DescribeLogDirs shows the progress.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, message, string } from '../schema.ts';

export const alterReplicaLogDirsRequest = message(
  { name: 'AlterReplicaLogDirsRequest', key: 34, versions: [1, 2], flexibleFrom: 2 },
  {
    dirs: array({
      path: string,
      topics: array({
        name: string,
        partitions: array(int32),
      }),
    }),
  },
);
export type AlterReplicaLogDirsRequest = Body<typeof alterReplicaLogDirsRequest>;

export const alterReplicaLogDirsResponse = message(
  { name: 'AlterReplicaLogDirsResponse', key: 34, versions: [1, 2], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    results: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
      }),
    }),
  },
);
export type AlterReplicaLogDirsResponse = Body<typeof alterReplicaLogDirsResponse>;

export const alterReplicaLogDirsApi = api({ name: 'AlterReplicaLogDirs', key: 34 }, [
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
]);
