/**
 * BrokerRegistration (api key 62): registers a broker with the controller. Versions 0-4, flexible from 0.
 *
 * Not served on the Kafka port: brokers send it to the controller over gRPC, in this encoding. v2 adds log directories
 * (KIP-858), and v3 the previous broker epoch, which reveals an unclean shutdown (KIP-966). Jackdaw adds tagged fields
 * (`ownTag`) for the broker's machine and hosts, and for earlier registrations whose response, and so whose epoch, was lost.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int64,
  message,
  nullable,
  ownTag,
  since,
  string,
  tagged,
  uint16,
  uuid,
  withDefault,
} from '../schema.ts';

export const brokerRegistrationRequest = message(
  { name: 'BrokerRegistrationRequest', key: 62, versions: [0, 4], flexibleFrom: 0 },
  {
    brokerId: int32,
    clusterId: string,
    incarnationId: uuid,
    listeners: array({
      name: string,
      host: string,
      port: uint16,
      securityProtocol: int16,
    }),
    features: array({
      name: string,
      minSupportedVersion: int16,
      maxSupportedVersion: int16,
    }),
    rack: nullable(string),
    isMigratingZkBroker: since(1, boolean, false),
    logDirs: since(2, array(uuid)),
    previousBrokerEpoch: since(3, int64, -1),
    /** The ids of the broker's earlier incarnations whose acknowledged records are all still in its logs. */
    wholeSinceIncarnationIds: tagged(ownTag, since(4, array(uuid))),
    machine: tagged(ownTag + 1, since(4, nullable(string), null)),
    instance: tagged(ownTag + 2, since(4, int32, 1)),
    /** Hosts to try if the broker's controller listener is not reached at its own. */
    fallbackHosts: tagged(ownTag + 3, since(4, array(string))),
    /** What the broker's config file says about the settings that guard data or access. */
    fileSettings: tagged(ownTag + 4, since(4, nullable(array({ name: string, value: string })), null)),
    /** The entries of `log.dirs`. The id is zero if the directory could not be opened. */
    logDirPaths: tagged(ownTag + 5, since(4, array({ id: uuid, path: string }))),
  },
);
export type BrokerRegistrationRequest = Body<typeof brokerRegistrationRequest>;
export type BrokerRegistrationRequestDraft = Draft<typeof brokerRegistrationRequest>;

export const brokerRegistrationResponse = message(
  { name: 'BrokerRegistrationResponse', key: 62, versions: [0, 4], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    brokerEpoch: withDefault(int64, -1),
    /** The settings that the cluster requires, and that the refused broker's config file neither has nor turns off. */
    droppedSettings: tagged(ownTag, since(4, array(string))),
  },
);
export type BrokerRegistrationResponse = Body<typeof brokerRegistrationResponse>;
export type BrokerRegistrationResponseDraft = Draft<typeof brokerRegistrationResponse>;

export const brokerRegistrationApi = api(
  { name: 'BrokerRegistration', key: 62 },
  [brokerRegistrationRequest, brokerRegistrationResponse],
  { isBrokerOnly: true },
);
