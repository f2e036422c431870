/**
 * Jackdaw-specific messages for sidelined brokers, which keep replicating but neither lead nor join ISRs that can spare them.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, message, nullable, string } from '../schema.ts';

/** Sidelines a broker, or readmits it if `reason` is null. The state outlasts the broker's registration. */
export const sidelineRecord = message(
  { name: 'SidelineRecord', key: 20_020, versions: [0, 0], flexibleFrom: 0 },
  { brokerId: int32, reason: nullable(string), detail: string, sinceMs: int64, probationMs: int64 },
);

const describeKey = 20_080;
const sidelineKey = 20_081;

export const describeSickBrokersRequest = message(
  { name: 'DescribeSickBrokersRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {},
);

export const describeSickBrokersResponse = message(
  { name: 'DescribeSickBrokersResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** The index of the controller's latest change. Metadata with a lower applied index is stale. */
    metadataIndex: int64,
    /** The brokers that are sidelined, or that hold up writes. */
    brokers: array({
      brokerId: int32,
      isSidelined: boolean,
      /** `disk`, `link`, `silent`, `slow`, `catching-up` or `operator`. */
      reason: string,
      /** A clause for people that names the disk or link, such as "fsyncs in /data take 300 ms". */
      detail: string,
      /** Wall-clock time. */
      sinceMs: int64,
      /** Why the broker is not sidelined, as a clause for people. Null if it is. */
      obstacle: nullable(string),
      /** The number of partitions whose ISR cannot spare the broker, and the names of the first few. */
      keptPartitionCount: int32,
      keptPartitions: array(string),
      /** The rest of the probation. -1 while the broker is still sick, or if only an operator can readmit it. */
      readmitInMs: int64,
    }),
  },
);
export type DescribeSickBrokersResponse = Body<typeof describeSickBrokersResponse>;

export const describeSickBrokersApi = api({ name: 'DescribeSickBrokers', key: describeKey }, [
  describeSickBrokersRequest,
  describeSickBrokersResponse,
]);

/** Sidelines a broker until an operator readmits it, or readmits a broker whatever it was sidelined for. */
export const sidelineBrokerRequest = message(
  { name: 'SidelineBrokerRequest', key: sidelineKey, versions: [0, 0], flexibleFrom: 0 },
  { brokerId: int32, isSidelined: boolean },
);
export type SidelineBrokerRequest = Body<typeof sidelineBrokerRequest>;

export const sidelineBrokerResponse = message(
  { name: 'SidelineBrokerResponse', key: sidelineKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** False if the broker was already in the requested state. */
    isChanged: boolean,
  },
);
export type SidelineBrokerResponseDraft = Draft<typeof sidelineBrokerResponse>;

export const sidelineBrokerApi = api({ name: 'SidelineBroker', key: sidelineKey }, [
  sidelineBrokerRequest,
  sidelineBrokerResponse,
]);
