/**
 * A Jackdaw node. It connects the pure packages to sockets, disks and timers. Its folders, from the lowest layer up:
 *
 * - `runtime`: the interface to the machine, timers, configuration, logging, metric types, gRPC and LevelDB
 * - `core`: connections and security, the quorum, replicas, the coordinators, and the append and fetch paths
 * - `features`: one folder for each optional feature, with its request handlers in `api`
 * - `api`: the other request handlers, and their dispatch
 * - `web`: the HTTP ports
 * - `node`: assembly, startup and shutdown; begin reading at `node/broker.ts`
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
export * from './runtime/config/exports.ts';
export { effectiveSettings, loadConfig, type EffectiveSetting, type LoadedConfig, type LoadOptions } from './load-config.ts';
export * from './web/observability/exports.ts';
export type { BoundServer, ClientSocket, ListenOptions, SocketNetwork } from './runtime/platform/socket-network.ts';
export type { Platform } from './runtime/platform/platform.ts';
export { allowHeapGrowth, machineMemoryBytes } from './runtime/platform/memory-limit.ts';
export { platformForOneOf, systemPlatform, whileBusy } from './runtime/platform/system-platform.ts';
export type { Database, DatabaseOperation } from './runtime/database/database.ts';
export type { BrokerServices } from './api/dispatch/broker-services.ts';
export type { CredentialStore, ScramCredential, ScramMechanism, TokenCredential } from './core/security/credentials.ts';
export { firstUsers, firstUsersFile } from './core/security/first-users.ts';
export {
  passwordResetFiles,
  type PasswordResetRequest,
  type PasswordResetResult,
  type RequestedCredential,
} from './core/security/password-reset-files.ts';
export { quorumDirectory } from './core/quorum/missing-metadata.ts';
export { recoverQuorum, type RecoveryPlan } from './node/recovery/recover-quorum.ts';
export { checkUpgrade, type UpgradeCheck } from './node/upgrade-check.ts';
export { RecoveryError } from './node/recovery/recovery-error.ts';
export { rejoinQuorum } from './node/recovery/rejoin-quorum.ts';
export type { Partition } from './core/replica/partition.ts';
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
} from './runtime/rpc/rpc-network.ts';
export { initialFeaturesFile, initialFeaturesText } from './core/quorum/initial-features.ts';
export { initialVotersFile, initialVotersText } from './core/quorum/initial-voters.ts';
export { clusterIdOf, clusterIdOfConfig } from './core/quorum/voters.ts';
export { rpcMethods } from './runtime/rpc/services.ts';
export { collectGarbage } from './runtime/platform/collect-garbage.ts';
export * from './features/backup/restore/exports.ts';
