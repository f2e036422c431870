/**
 * A Jackdaw node: networking, request handlers, replication, the quorum driver, configuration and observability.
 */
export { startBroker, type Broker, type StartOptions } from './node/broker.ts';
export { startStandbyAdminServer } from './node/standby-admin.ts';
export type { Supervision } from './node/started-broker.ts';
export {
  installNodeRsCrc32c,
  missingDependencies,
  nodeCodecs,
  runValidationJob,
  type ValidationWorker,
  type ValidationWorkerListener,
} from '@jackdaw/codecs';
export * from './config/exports.ts';
export { effectiveSettings, loadConfig, type EffectiveSetting, type LoadedConfig, type LoadOptions } from './load-config.ts';
export * from './observability/exports.ts';
export type { BoundServer, ClientSocket, ListenOptions, SocketNetwork } from './platform/socket-network.ts';
export type { Platform } from './platform/platform.ts';
export { allowHeapGrowth, machineMemoryBytes } from './platform/memory-limit.ts';
export { platformForOneOf, systemPlatform, whileBusy } from './platform/system-platform.ts';
export type { Database, DatabaseOperation } from './database/database.ts';
export type { BrokerServices } from './api/broker-services.ts';
export type { CredentialStore, ScramCredential, ScramMechanism, TokenCredential } from './security/credentials.ts';
export { firstUsers, firstUsersFile } from './security/first-users.ts';
export {
  passwordResetFiles,
  type PasswordResetRequest,
  type PasswordResetResult,
  type RequestedCredential,
} from './security/password-reset-files.ts';
export { quorumDirectory } from './quorum/missing-metadata.ts';
export { recoverQuorum, type RecoveryPlan } from './recovery/recover-quorum.ts';
export { RecoveryError } from './recovery/recovery-error.ts';
export { rejoinQuorum } from './recovery/rejoin-quorum.ts';
export type { Partition } from './replica/partition.ts';
export type {
  ChannelKind,
  RpcChannel,
  RpcEnd,
  RpcFailure,
  RpcHandlers,
  RpcHeaders,
  RpcMethod,
  RpcNetwork,
  RpcServer,
  RpcStream,
  RpcStreamEvents,
  RpcStreamHandler,
} from './rpc/rpc-network.ts';
export { initialVotersFile, initialVotersText } from './quorum/initial-voters.ts';
export { clusterIdOf, clusterIdOfConfig } from './quorum/voters.ts';
export { rpcMethods } from './rpc/services.ts';
export { collectGarbage } from './platform/collect-garbage.ts';
export * from './restore/exports.ts';
